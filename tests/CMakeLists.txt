# Only what users run is optimized across files.
set(product_options "")
set(lto_program_options "")

# There are 300 test programs, and gold links them in half the time.
include(CheckLinkerFlag)
check_linker_flag(C -fuse-ld=gold VXC_HAVE_GOLD)
if(VXC_HAVE_GOLD AND CMAKE_C_COMPILER_ID STREQUAL "GNU")
    add_link_options(-fuse-ld=gold)
endif()

# An allocator that fails its k-th call, as SOURCES of the tests that let memory run out.
set(FAILING_HEAP ${CMAKE_CURRENT_SOURCE_DIR}/lib/failing_heap.c)
# A client of one socket, made of the wire codec.
set(CALLER ${CMAKE_CURRENT_SOURCE_DIR}/lib/caller.c)

set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS lib/releases.txt)

vxc_add_build(asan)
vxc_add_build(tsan vxcd vxc tsan_tests)
add_custom_target(tsan_tests)

# vxc_test_code(NAME LAYER LIBRARY…): compiles and links NAME as part of a unit test.
function(vxc_test_code NAME LAYER)
    target_include_directories(${NAME} PRIVATE ${PROJECT_SOURCE_DIR}/tests)
    target_link_libraries(${NAME} PRIVATE ${ARGN} PkgConfig::CMOCKA)
    # Copying the debug information slows each link. The presets asan and coverage keep it.
    target_compile_options(${NAME} PRIVATE $<$<CONFIG:Release>:-g0>)
    target_link_options(${NAME} PRIVATE $<$<CONFIG:Release>:LINKER:--strip-debug>)
    # Optimizing a test takes longer than running it, unless it generates and compares much data.
    if(NOT LAYER STREQUAL "storage" AND NOT NAME MATCHES "model")
        target_compile_options(${NAME} PRIVATE -O0 -Wp,-U_FORTIFY_SOURCE
            "$<$<C_COMPILER_ID:GNU>:-Wno-format-truncation;-Wno-format-overflow>")
    endif()
endfunction()

# vxc_test(LAYER MODULE [option of vxc_add_test…] [NO_TSAN] [SYSTEM] [SOURCES …] LINK …): the cmocka program
# tests/unit/<layer>/<module>_test.c as the test <layer>.<module>. The module core/lease is named core.lease,
# and the directory core stands for core/core. The test also runs under ASan, and under TSan in the layers that have
# threads. SYSTEM: with --system the program runs its cases that need root.
# Each of the SOURCES is compiled once for all tests.
function(vxc_test LAYER MODULE)
    cmake_parse_arguments(U "NO_TSAN;SYSTEM" "" "LINK;SOURCES" ${ARGN})
    if(U_NO_TSAN AND VXC_SANITIZE STREQUAL "thread")
        return()
    endif()
    string(REPLACE / . name ${LAYER}/${MODULE})
    string(REPLACE . _ program ${name}_test)
    if(IS_DIRECTORY ${CMAKE_CURRENT_SOURCE_DIR}/${MODULE})
        cmake_path(GET MODULE FILENAME main_module)
        string(APPEND MODULE /${main_module})
    endif()
    add_executable(${program} ${MODULE}_test.c)
    vxc_test_code(${program} ${LAYER} ${U_LINK})
    foreach(source ${U_SOURCES})
        cmake_path(ABSOLUTE_PATH source NORMALIZE)
        file(RELATIVE_PATH object ${PROJECT_SOURCE_DIR} ${source})
        string(MAKE_C_IDENTIFIER ${object} object)
        if(NOT TARGET ${object})
            add_library(${object} OBJECT ${source})
            vxc_test_code(${object} ${LAYER} ${U_LINK})
            # The next test must not inherit this one's libraries and --wrap options.
            set_property(TARGET ${object} PROPERTY INTERFACE_LINK_LIBRARIES "")
        endif()
        target_link_libraries(${program} PRIVATE ${object})
    endforeach()
    set(sanitizers asan)
    if(NOT U_NO_TSAN AND LAYER MATCHES "^(storage|consensus|net|node|client)$")
        list(APPEND sanitizers tsan)
        add_dependencies(tsan_tests ${program})
    endif()
    # In memory, because the unit tests call fsync a hundred thousand times.
    vxc_add_test(${name} ${U_UNPARSED_ARGUMENTS} IN_MEMORY SANITIZE ${sanitizers}
        COMMAND <bin>/test-programs/${program})
    if(U_SYSTEM)
        set(command COMMAND <bin>/test-programs/${program} --system)
        vxc_add_test(system.${name} TIER system ${command})
        foreach(preset ${sanitizers})
            vxc_add_test(system.${preset}.${name} TIER full PRESET ${preset} ${command})
        endforeach()
    endif()
endfunction()

foreach(layer base wire tls storage fsm consensus net cluster gateway node client tools)
    add_subdirectory(unit/${layer})
endforeach()
foreach(folder cli fixtures fuzz integration java bench planted sim lint)
    add_subdirectory(${folder})
endforeach()

vxc_add_test(runner COMMAND bats --tap tests/runner/runner.bats)
vxc_add_test(runner.tiers TIER full COMMAND bats --tap tests/runner/tiers.bats)
vxc_add_test(soak.model TIER soak COMPUTES COST 90 COMMAND tests/model/run)
vxc_add_test(soak.failed_seeds TIER soak SINGLE_CASE COMMAND sh -c "! grep '^[^#]' tests/failed_seeds.txt")
vxc_add_build(coverage)
vxc_add_test(coverage TIER coverage PRESET coverage SINGLE_CASE TIMEOUT 3600 COMMAND tests/runner/coverage)

# Preloaded into a node: a disk whose flushes are slow.
add_library(slow_flush MODULE lib/slow_flush.c)
target_include_directories(slow_flush PRIVATE ${CMAKE_CURRENT_SOURCE_DIR})
set_target_properties(slow_flush PROPERTIES PREFIX "" LIBRARY_OUTPUT_DIRECTORY
    ${CMAKE_RUNTIME_OUTPUT_DIRECTORY})
# Likewise: a state file that hangs.
add_library(stall_state MODULE integration/disk/stall_state.c)
set_target_properties(stall_state PROPERTIES PREFIX "" LIBRARY_OUTPUT_DIRECTORY
    ${CMAKE_RUNTIME_OUTPUT_DIRECTORY})
# No test runs these under a sanitizer.
if(VXC_SANITIZE)
    set_property(DIRECTORY bench PROPERTY EXCLUDE_FROM_ALL ON)
    set_property(DIRECTORY sim PROPERTY EXCLUDE_FROM_ALL ON)
endif()
add_subdirectory(history)
add_subdirectory(cluster)
