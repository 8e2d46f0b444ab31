vxc_add_test(build.java FIXTURE COST 500 SLOTS 2 LOCK maven COMMAND tests/java/build)
# `tools/up vertx` rewrites the jars, so it must not run beside the tests that read them.
set_tests_properties(build.java PROPERTIES DEPENDS integration.up.vertx)

set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS parts.txt)
file(STRINGS parts.txt lines REGEX "^[a-z]")
foreach(line IN LISTS lines)
    string(REGEX MATCH "^([^ ]+) +([^ ]+)" match "${line}")
    set(module ${CMAKE_MATCH_1})
    set(part ${CMAKE_MATCH_2})
    string(REGEX REPLACE "[.]-$" "" name java.${module}.${part})
    set(options TIER java)
    if(module STREQUAL "example-quarkus")
        set(options TIER packaging LOCK maven)
    elseif(part STREQUAL "suites")
        # Vert.x's own suites use fixed ports, and TTLs of a few milliseconds.
        list(APPEND options SERIAL)
    elseif(module MATCHES "^vxc-(client|vertx-common)$" OR part STREQUAL "faults")
        list(APPEND options SOAK VXC_JAVA_KILL9_ROUNDS=5 VXC_JAVA_CUT_STRIDE=1)
    endif()
    vxc_add_test(${name} ${options} REQUIRES build.java COST 90 COMMAND tests/java/run ${module} ${part})
endforeach()

vxc_add_test(java.api TIER compatibility REQUIRES build.java COST 30 COMMAND tests/java/api)
