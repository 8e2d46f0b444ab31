foreach(check format python go unused)
    vxc_add_test(lint.${check} TIER lint SINGLE_CASE COST 20 COMMAND nice tests/lint/run ${check})
endforeach()
vxc_add_test(lint.shell TIER lint SINGLE_CASE BACKGROUND COST 100 COMMAND tests/lint/run shell)
vxc_add_test(lint.java TIER lint SINGLE_CASE LOCK maven COMMAND tests/lint/run java)
vxc_add_test(lint.tidy TIER lint SINGLE_CASE BACKGROUND COST 400
    SOAK TIDY_NODES_MAX=50000 COMMAND tests/lint/run tidy)
