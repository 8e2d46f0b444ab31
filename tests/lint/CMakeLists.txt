foreach(check format python shell unused old_formats)
    vxc_add_test(lint.${check} TIER lint SINGLE_CASE BACKGROUND COST 400 COMMAND tests/lint/run ${check})
endforeach()
foreach(check go workflow)
    vxc_add_test(lint.${check} TIER lint SINGLE_CASE COMPILES LOCK go COMMAND tests/lint/run ${check})
endforeach()
vxc_add_test(lint.java TIER lint SINGLE_CASE COMPILES LOCK maven COMMAND tests/lint/run java)
vxc_add_test(lint.tidy TIER lint SINGLE_CASE COMPILES COST 400 TIMEOUT 3600
    SOAK TIDY_NODES_MAX=50000 UNSEEDED COMMAND tests/lint/run tidy)
