# Its own base/check.h, net/conn.h and disk calls come first in the link; the archives
# give the rest. Top layer first: a static library resolves what those before it asked for.
add_library(simulator OBJECT main.c world.c disk.c files.c heap.c device.c fatal.c node.c conn.c
    deltas.c peers.c client.c load.c faults.c images.c members.c users.c witness.c versions.c queues.c check.c
    cluster_time.c commits.c history.c epochs.c lag.c beliefs.c tcp.c
    leases/faults.c leases/scenario.c space/scenario.c space/writer.c
    access/callers.c access/kinds.c access/ledger.c access/policy.c access/request.c access/verdict.c
    discovery/host.c discovery/ledger.c discovery/operator.c discovery/scenario.c
    sites/disaster.c sites/failover.c sites/layout.c sites/request.c sites/scenario.c sites/switchover.c
    sites/survivors.c sites/verdict.c
    ../unit/fsm/model.c ../unit/fsm/model_cluster.c ../unit/fsm/model_registration.c ../unit/fsm/model_query.c)
target_include_directories(simulator PRIVATE ${PROJECT_SOURCE_DIR}/tests)
target_link_libraries(simulator PUBLIC fsm_recipients vxc_node vxc_client vxc_consensus vxc_fsm vxc_wire vxc_image vxc_base)
target_link_options(simulator INTERFACE -Wl,--wrap=vxc_log_set_base -Wl,--wrap=vxc_store_collect)

add_executable(vxc-sim)
target_link_libraries(vxc-sim PRIVATE simulator)
set_target_properties(vxc-sim PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${PROJECT_BINARY_DIR})

vxc_add_test(sim.short COST 20 SLOTS 2 COMMAND nice tests/sim/run_seeds 1 150)
vxc_add_test(sim.access COST 15 COMMAND nice tests/sim/run_seeds 1 100 --workload access --coverage --jobs 1)
vxc_add_test(sim.discovery COST 6 COMMAND nice tests/sim/run_seeds 1 400 --workload discovery --jobs 1)
# Six sweeps of 64 seeds: --expect 3, 1 and 2, each with a restart before and after a failover.
vxc_add_test(sim.discovery_sweep COST 4
    COMMAND nice <bin>/vxc-sim --seeds 0..383 --workload discovery-sweep --jobs 1)
vxc_add_test(sim.sites COST 10 COMMAND nice tests/sim/run_seeds 1 27 --workload sites --seconds 20 --jobs 1)
vxc_add_test(extended.sim_sites TIER extended BACKGROUND COST 40
    COMMAND tests/sim/run_seeds 100001 180 --workload sites --coverage --seconds 20)
vxc_add_test(soak.sim_sites TIER soak COST 600 SLOTS 3
    COMMAND nice tests/sim/run_seeds 100001 3000 --workload sites --coverage --seconds 30)
vxc_add_test(soak.sim_discovery TIER soak COST 300 SLOTS 3
    COMMAND nice tests/sim/run_seeds 100001 30000 --workload discovery)
vxc_add_test(soak.sim_discovery_sweep TIER soak COST 60 SLOTS 3
    COMMAND nice tests/sim/run_seeds 384 7680 --workload discovery-sweep)
set(leases --workload leases --seconds 120 --coverage)
vxc_add_test(sim.leases COST 10 COMMAND nice tests/sim/run_seeds 1 60 ${leases} --jobs 1)
vxc_add_test(sim.leases_one_node COST 5 COMMAND nice tests/sim/run_seeds 1 60 ${leases} --nodes 1 --jobs 1)
vxc_add_test(soak.sim_leases TIER soak COST 300 SLOTS 3
    COMMAND nice tests/sim/run_seeds 100001 3000 ${leases})
vxc_add_test(sim.space_one_node COST 5
    COMMAND nice tests/sim/run_seeds 1 6 --workload space --nodes 1 --jobs 1)
vxc_add_test(extended.sim_space TIER extended BACKGROUND COST 15
    COMMAND tests/sim/run_seeds 1 6 --workload space --coverage)
vxc_add_test(soak.sim_space TIER soak COST 100 SLOTS 3
    COMMAND nice tests/sim/run_seeds 100001 60 --workload space --coverage)
vxc_add_test(extended.sim_access TIER extended BACKGROUND COST 20
    COMMAND tests/sim/run_seeds 100001 50 --workload access --coverage --seconds 30)
vxc_add_test(soak.sim_access TIER soak COST 600 SLOTS 3
    COMMAND nice tests/sim/run_seeds 100001 3000 --workload access --coverage --seconds 30)
vxc_add_test(extended.sim TIER extended BACKGROUND COST 60
    COMMAND tests/sim/run_seeds 100001 200 --seconds 60)
vxc_add_test(soak.sim TIER soak COST 600 SLOTS 3
    COMMAND nice tests/sim/run_seeds 100001 4000 --seconds 60)

set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS planted.txt)
file(STRINGS planted.txt bugs ENCODING UTF-8)
foreach(line IN LISTS bugs)
    string(REGEX MATCH "^[a-z_]+" bug "${line}")
    vxc_add_test(planted.${bug} TIER extended COMMAND nice tests/sim/find_planted ${bug})
endforeach()

if(TARGET planted_code)
    add_executable(vxc-sim-planted)
    target_link_libraries(vxc-sim-planted PRIVATE planted_code simulator)
    set_target_properties(vxc-sim-planted PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${PROJECT_BINARY_DIR})
endif()
