# One program per module of src/fsm; all but the pure ones run on a real table and store.
add_library(fsm_recipients STATIC recipients.c)
target_link_libraries(fsm_recipients PUBLIC vxc_fsm)
foreach(module catch_up command counter deadline describe ephemeral expired fsm horizon limit map mark member multimap namespace_cleanup node_registry
        operation prefetch registration restore set site state_sync transaction upgrade user watch)
    vxc_test(fsm ${module} SOURCES fixture.c LINK fsm_recipients PkgConfig::JANSSON)
endforeach()
vxc_test(fsm replay SOURCES fixture.c LINK fsm_recipients PkgConfig::JANSSON)
vxc_test(fsm fencing SOURCES fixture.c LINK fsm_recipients PkgConfig::JANSSON)
vxc_test(fsm bounds COST 10 SOURCES fixture.c bulk.c bounds_state.c LINK fsm_recipients PkgConfig::JANSSON)
vxc_test(fsm churn SOURCES fixture.c bulk.c LINK fsm_recipients PkgConfig::JANSSON)
foreach(module lock session)
    vxc_test(fsm ${module} SOAK SOURCES fixture.c LINK fsm_recipients PkgConfig::JANSSON)
endforeach()
vxc_test(fsm failover SOAK SOURCES fixture.c LINK fsm_recipients vxc_snapshot PkgConfig::JANSSON)
vxc_test(fsm model COST 20 SOAK SOURCES model.c model_cluster.c model_lock.c model_query.c model_registration.c
    LINK fsm_recipients)
