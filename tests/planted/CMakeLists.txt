# Test programs with planted bugs (src/base/planted.h), and the proofs that regressions.txt lists.
if(VXC_SANITIZE OR VXC_COVERAGE)
    return()
endif()

# The default tier does not need them.
set_property(DIRECTORY PROPERTY EXCLUDE_FROM_ALL ON)
add_custom_target(planted_programs)
vxc_add_test(build.planted FIXTURE LOCK compiler COMMAND ${CMAKE_COMMAND} --build <bin> --target planted_programs)

# Only the files that use VXC_PLANTED() are compiled again, and their objects replace those in the archives.
# A new bug changes regressions.txt or the simulator's planted.txt, which repeats this search.
set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS regressions.txt)
add_library(planted_code OBJECT ../sim/planted.c)
add_library(planted_node OBJECT) # separate, because the simulator replaces the node and its sockets
file(GLOB_RECURSE sources ${PROJECT_SOURCE_DIR}/src/*.c ${PROJECT_SOURCE_DIR}/storage/*.c)
foreach(source IN LISTS sources)
    file(STRINGS ${source} planted REGEX "VXC_PLANTED[(]" LIMIT_COUNT 1)
    if(planted AND source MATCHES "/src/(node|net)/")
        target_sources(planted_node PRIVATE ${source})
    elseif(planted)
        target_sources(planted_code PRIVATE ${source})
    endif()
endforeach()
foreach(library planted_code planted_node)
    target_compile_definitions(${library} PRIVATE VXC_PLANTED_BUILD)
    target_link_libraries(${library} PUBLIC vxc_node vxc_client)
    # Editors and clang-tidy must see these files as the product compiles them.
    set_target_properties(${library} PROPERTIES EXPORT_COMPILE_COMMANDS OFF)
endforeach()

# vxc_planted_program(LAYER.MODULE): links the objects of that unit test again, as LAYER.MODULE-planted.
function(vxc_planted_program TEST)
    string(REPLACE . _ program ${TEST}_test)
    get_target_property(libraries ${program} LINK_LIBRARIES)
    add_executable(${TEST}-planted select_case.c $<TARGET_OBJECTS:${program}>)
    target_link_libraries(${TEST}-planted PRIVATE planted_code planted_node ${libraries})
    target_link_options(${TEST}-planted PRIVATE LINKER:--strip-debug)
    add_dependencies(planted_programs ${TEST}-planted)
endfunction()

file(STRINGS regressions.txt lines REGEX "^[^#]" ENCODING UTF-8)
foreach(line IN LISTS lines)
    separate_arguments(arguments UNIX_COMMAND "${line}")
    list(POP_FRONT arguments bug test)
    if(NOT arguments)
        message(FATAL_ERROR "regressions.txt: expected a bug, a test and a case or seed: ${line}")
    endif()
    if(NOT test STREQUAL "sim" AND NOT TARGET ${test}-planted)
        vxc_planted_program(${test})
    endif()
    vxc_add_test(planted.${bug}.${test} TIER extended IN_MEMORY REQUIRES build.planted
        COMMAND tests/planted/prove ${bug} ${test} ${arguments})
endforeach()
vxc_add_test(planted.lists TIER extended COMMAND bats --tap tests/planted/lists.bats)
