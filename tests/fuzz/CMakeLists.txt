# Fuzz targets: tests/fuzz/<name>_fuzz.c with LLVMFuzzerTestOneInput, corpus in corpus/<name>/.
#
# Under clang with VXC_FUZZ each is a libFuzzer program (tools/test fuzz SECONDS). In every other build
# it gets a plain main that replays files and folders, and ctest replays its corpus as fuzz.<name>.
file(GLOB targets CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/*_fuzz.c)
add_custom_target(fuzz_targets)

foreach(source ${targets})
    get_filename_component(name ${source} NAME_WE)
    string(REGEX REPLACE "_fuzz$" "" name ${name})
    set(corpus ${CMAKE_CURRENT_SOURCE_DIR}/corpus/${name})
    add_executable(fuzz_${name} ${source})
    target_include_directories(fuzz_${name} PRIVATE ${PROJECT_SOURCE_DIR}/tests)
    target_link_libraries(fuzz_${name} PRIVATE vxc_node $<TARGET_NAME_IF_EXISTS:vxc_inspect>)
    add_dependencies(fuzz_targets fuzz_${name})
    if(VXC_FUZZ)
        target_link_options(fuzz_${name} PRIVATE -fsanitize=fuzzer)
        set(replay -runs=0 ${corpus})
    else()
        target_sources(fuzz_${name} PRIVATE replay_main.c)
        set(replay ${corpus})
    endif()
    vxc_add_test(fuzz.${name} SINGLE_CASE SANITIZE asan COMMAND <bin>/test-programs/fuzz_${name} ${replay})
    # The caller chooses the duration, and libFuzzer detects a hang itself.
    vxc_add_test(fuzzing.${name} TIER search PRESET fuzz SINGLE_CASE SLOTS 3 TIMEOUT 604800
        COMMAND tests/fuzz/run ${name})
endforeach()
vxc_add_build(fuzz fuzz_targets)
