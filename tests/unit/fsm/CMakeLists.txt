# One program per module of src/fsm; all but the pure ones run on a real table and store.
add_library(fsm_recipients STATIC recipients.c)
target_link_libraries(fsm_recipients PUBLIC vxc_fsm)
foreach(module cluster/member cluster/site command events/watch expiry/deadline expiry/expired_backlog expiry/horizon
        expiry/mark fsm inspect/describe objects/counter objects/ephemeral objects/map objects/multimap
        objects/namespace_cleanup objects/set objects/transaction offline/catch_up operation prefetch
        registry/node_registry registry/upgrade state_sync tenants/limit tenants/shortfall tenants/user)
    vxc_test(fsm ${module} SOURCES fixture.c LINK fsm_recipients PkgConfig::JANSSON)
endforeach()
foreach(module offline/restore registry/registration)
    vxc_test(fsm ${module} SOURCES fixture.c LINK fsm_recipients PkgConfig::JANSSON)
endforeach()
vxc_test(fsm offline/replay SOURCES fixture.c LINK fsm_recipients PkgConfig::JANSSON)
vxc_test(fsm objects/fencing SOURCES fixture.c LINK fsm_recipients PkgConfig::JANSSON)
vxc_test(fsm bounds COST 10 SOURCES fixture.c bulk.c bounds_state.c LINK fsm_recipients PkgConfig::JANSSON)
vxc_test(fsm bounds_read SOURCES fixture.c bulk.c LINK fsm_recipients PkgConfig::JANSSON)
vxc_test(fsm churn SOURCES fixture.c bulk.c LINK fsm_recipients PkgConfig::JANSSON)
foreach(module objects/lock sessions/session)
    vxc_test(fsm ${module} SOAK SOURCES fixture.c LINK fsm_recipients PkgConfig::JANSSON)
endforeach()
vxc_test(fsm cluster/failover SOAK SOURCES fixture.c LINK fsm_recipients vxc_snapshot PkgConfig::JANSSON)
vxc_test(fsm model COST 20 SOAK SOURCES model.c model_cluster.c model_limit.c model_lock.c model_query.c
    model_registration.c LINK fsm_recipients)
