# Its own base/check.h, net/conn.h and disk calls come first in the link; the archives
# give the rest. Top layer first: a static library resolves what those before it asked for.
add_executable(vxc-sim main.c world.c disk.c files.c heap.c device.c fatal.c node.c conn.c
    peers.c client.c load.c faults.c images.c members.c users.c witness.c versions.c queues.c check.c
    ../unit/fsm/model.c ../unit/fsm/model_cluster.c ../unit/fsm/model_registration.c ../unit/fsm/model_query.c)
if(VXC_PLANTED)
    target_sources(vxc-sim PRIVATE planted.c)
endif()
target_include_directories(vxc-sim PRIVATE ${PROJECT_SOURCE_DIR}/tests)
target_link_libraries(vxc-sim PRIVATE vxc_node vxc_client vxc_consensus vxc_fsm vxc_wire vxc_image vxc_base)
target_link_options(vxc-sim PRIVATE -Wl,--wrap=vxc_log_set_base)
set_target_properties(vxc-sim PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${PROJECT_BINARY_DIR})

vxc_add_test(sim.short COST 20 SLOTS 2 COMMAND nice tests/sim/run_seeds 1 150)
# Regression: a power cut in the turn that first applies an entry and commits it to LMDB.
vxc_add_test(sim.interrupted_turn COMMAND <bin>/vxc-sim --seed 794272642 --seconds 60)
# Regression: the turn that first applies an entry also trims it from the log.
vxc_add_test(sim.trimmed_in_turn COMMAND <bin>/vxc-sim --seed 380873677 --seconds 60)
# Regression: no node is lost permanently while the disks of all voters hang.
vxc_add_test(sim.all_disks_hung COMMAND <bin>/vxc-sim --seed 430014539 --seconds 60)
vxc_add_test(extended.sim TIER extended COST 60 SLOTS 2
    COMMAND nice tests/sim/run_seeds 100001 200 --seconds 60 --jobs 1)
vxc_add_test(soak.sim TIER soak COST 600 SLOTS 3 TIMEOUT 3600
    COMMAND nice tests/sim/run_seeds 100001 4000 --seconds 60)

vxc_add_build(planted vxc-sim)
set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS planted.txt)
file(STRINGS planted.txt bugs ENCODING UTF-8)
foreach(line IN LISTS bugs)
    string(REGEX MATCH "^[a-z_]+" bug "${line}")
    vxc_add_test(planted.${bug} TIER extended PRESET planted COMMAND nice tests/sim/find_planted ${bug})
endforeach()
