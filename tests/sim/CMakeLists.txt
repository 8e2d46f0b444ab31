# Its own base/check.h, net/conn.h and disk calls come first in the link; the archives
# give the rest. Top layer first: a static library resolves what those before it asked for.
add_library(simulator OBJECT main.c world.c disk.c files.c heap.c device.c fatal.c node.c conn.c
    deltas.c peers.c client.c load.c faults.c images.c members.c users.c witness.c versions.c queues.c check.c
    cluster_time.c commits.c history.c epochs.c lag.c beliefs.c ordering.c pipeline.c table_seed.c tcp.c
    replay.c retention.c tenancy.c
    leases/faults.c leases/scenario.c limited/departure.c limited/scenario.c limited/tenant.c
    space/scenario.c space/writer.c
    access/callers.c access/kinds.c access/ledger.c access/policy.c access/request.c access/verdict.c
    discovery/host.c discovery/ledger.c discovery/operator.c discovery/scenario.c
    sites/disaster.c sites/failover.c sites/layout.c sites/request.c sites/scenario.c sites/switchover.c
    sites/survivors.c sites/verdict.c
    ../unit/fsm/model.c ../unit/fsm/model_cluster.c ../unit/fsm/model_limit.c ../unit/fsm/model_lock.c
    ../unit/fsm/model_registration.c ../unit/fsm/model_query.c)
target_include_directories(simulator PRIVATE ${PROJECT_SOURCE_DIR}/tests)
target_link_libraries(simulator PUBLIC fsm_recipients vxc_node vxc_client vxc_consensus vxc_fsm vxc_wire vxc_snapshot
    vxc_base)
target_link_options(simulator INTERFACE -Wl,--wrap=vxc_log_begin_compaction -Wl,--wrap=vxc_store_collect_finished_commit
    -Wl,--wrap=vxc_fsm_create -Wl,--wrap=vxc_replica_next_entry_expiry_flags
    -Wl,--wrap=vxc_index_init -Wl,--wrap=vxc_session_check_sequence -Wl,--wrap=vxc_session_cache_reply)

add_executable(vxc-sim)
target_link_libraries(vxc-sim PRIVATE simulator)
set_target_properties(vxc-sim PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${PROJECT_BINARY_DIR})

# vxc_seeds(NAME TIER FIRST COUNT OPTION…)
function(vxc_seeds NAME TIER)
    vxc_add_test(${NAME} TIER ${TIER} COMPUTES TIMEOUT 3600 COMMAND tests/sim/run_seeds ${ARGN})
endfunction()

# vxc_long_seeds(NAME FIRST COUNT OPTION…): soak.NAME, and search.NAME, whose rounds are too short for --coverage.
function(vxc_long_seeds NAME FIRST COUNT)
    vxc_seeds(soak.${NAME} soak ${FIRST} ${COUNT} ${ARGN})
    list(REMOVE_ITEM ARGN --coverage)
    math(EXPR round "${COUNT} / 10")
    vxc_add_test(search.${NAME} TIER search SLOTS 3 COMMAND tests/sim/run_seeds ${FIRST} ${round} ${ARGN})
endfunction()

set(access --workload access --coverage)
set(leases --workload leases --coverage --seconds 120)
set(sites --workload sites --coverage)
set(space --workload space --coverage)

vxc_add_test(sim.short COST 300 COMMAND tests/sim/run_seeds 1 150 --coverage)
vxc_add_test(sim.replaced_calls COMMAND tests/sim/replaced_calls ${CMAKE_NM})
vxc_add_test(sim.deterministic TIER extended COMPUTES COMMAND tests/sim/repeat_seeds)
vxc_seeds(sim.access extended 1 100 ${access})
vxc_seeds(sim.discovery extended 1 400 --workload discovery)
# Six sweeps of 64 seeds: --expect 3, 1 and 2, each with a restart before and after a failover.
vxc_seeds(sim.discovery_sweep extended 0 384 --workload discovery-sweep)
vxc_seeds(sim.leases extended 1 60 ${leases})
vxc_seeds(sim.leases_one_node extended 1 60 ${leases} --nodes 1)
vxc_seeds(sim.limited extended 1 48 --workload limited)
vxc_seeds(sim.sites extended 1 27 --workload sites --seconds 20)
vxc_seeds(sim.space extended 19 6 ${space})
vxc_seeds(sim.space_one_node extended 1 6 --workload space --nodes 1)

vxc_seeds(full.sim full 100001 200 --seconds 60)
vxc_seeds(full.sim_access full 100001 50 ${access} --seconds 30)
vxc_seeds(full.sim_sites full 100001 180 ${sites} --seconds 20)

vxc_long_seeds(sim 200001 500 --seconds 60)
vxc_long_seeds(sim_access 200001 300 ${access} --seconds 30)
vxc_long_seeds(sim_discovery 200001 3000 --workload discovery)
vxc_long_seeds(sim_discovery_sweep 384 1920 --workload discovery-sweep)
vxc_long_seeds(sim_leases 200001 500 ${leases})
vxc_long_seeds(sim_limited 200001 210 --workload limited --nodes 5 --seconds 20)
vxc_long_seeds(sim_sites 200001 500 ${sites} --seconds 30)
vxc_long_seeds(sim_space 200001 60 ${space})

set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS planted.txt)
file(STRINGS planted.txt bugs REGEX "^[^#]" ENCODING UTF-8)
foreach(line IN LISTS bugs)
    if(NOT line MATCHES "^([a-z_]+) +([0-9]+) ")
        message(FATAL_ERROR "planted.txt: expected a bug, a seed and a description: ${line}")
    endif()
    vxc_add_test(planted.${CMAKE_MATCH_1} TIER extended COMPUTES REQUIRES build.planted
        COMMAND tests/sim/find_planted ${CMAKE_MATCH_1} ${CMAKE_MATCH_2})
endforeach()

if(TARGET planted_code)
    add_executable(vxc-sim-planted EXCLUDE_FROM_ALL)
    add_dependencies(planted_programs vxc-sim-planted)
    target_link_libraries(vxc-sim-planted PRIVATE planted_code simulator)
    set_target_properties(vxc-sim-planted PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${PROJECT_BINARY_DIR})
endif()
