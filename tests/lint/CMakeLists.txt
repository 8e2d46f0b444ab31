foreach(check format shell python go)
    vxc_add_test(lint.${check} TIER lint SINGLE_CASE COST 20 COMMAND nice tests/lint/run ${check})
endforeach()
vxc_add_test(lint.java TIER lint SINGLE_CASE LOCK maven COMMAND tests/lint/run java)
vxc_add_test(lint.tidy TIER lint SINGLE_CASE TIMEOUT 2400 COST 400 SLOTS 2 LOCK compiler
    SOAK TIDY_NODES_MAX=50000 COMMAND nice tests/lint/run tidy)
