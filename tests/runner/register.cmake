# Registration of tests with CTest. docs/contributing.md describes the tiers.

# vxc_add_test(NAME COMMAND word… [option…])
#
#   COMMAND word…     runs at the top of the source tree; <bin> stands for the build directory under test
#   TIER name         default: "default", the only tier that CTest runs without `-C all`
#   PRESET name       tests build/<name>, which the fixture build.<name> builds, instead of this build
#   REQUIRES test…    fixtures that must pass first
#   ENV name=value…
#   TIMEOUT seconds   detects a hang, never slowness; default 900
#   COST seconds      approximate duration: the longest tests start first
#   SLOTS count       default 1; more for a test that keeps processors busy
#   LOCK name…        tests that share a lock run one at a time
#   SERIAL            runs alone
#   COMPUTES          runs compilers, linters or the simulator, and has no deadlines: all such tests finish before
#                     any other starts. A test that also has deadlines is SERIAL.
#   FIXTURE           COMPUTES something for the tests that require it, and belongs to no tier
#   SINGLE_CASE       reports by its exit status alone
#   IN_MEMORY         TMPDIR is on tmpfs if possible; the asan, soak and search variants always use the disk
#   SANITIZE preset…  adds the variant <preset>.NAME to the full tier
#   SOAK name=value…  adds soak.NAME with these variables, if there are any, and search.NAME, which has random seeds
#   SOAK_SLOTS count  the least SLOTS of those two
#   UNSEEDED          omits search.NAME
#
# A test's labels are "tier:<tier>", its name and each prefix of the name that ends before a dot.
function(vxc_add_test NAME)
    cmake_parse_arguments(T "SERIAL;FIXTURE;SINGLE_CASE;IN_MEMORY;COMPUTES;UNSEEDED"
        "TIER;PRESET;TIMEOUT;COST;SLOTS;SOAK_SLOTS" "COMMAND;LOCK;REQUIRES;ENV;SANITIZE;SOAK"
        TIER default TIMEOUT 900 COST 1 SLOTS 1 ${ARGN})
    if(T_UNPARSED_ARGUMENTS)
        message(FATAL_ERROR "test ${NAME}: unknown arguments: ${T_UNPARSED_ARGUMENTS}")
    endif()
    set(tiers default lint extended java system compatibility full packaging soak search limits coverage)
    if(NOT T_TIER IN_LIST tiers)
        message(FATAL_ERROR "test ${NAME}: unknown tier '${T_TIER}'; see tools/test --help")
    endif()
    if(NOT "${T_SANITIZE}" MATCHES "^([at]san;?)*$")
        message(FATAL_ERROR "test ${NAME}: SANITIZE takes asan and tsan, not '${T_SANITIZE}'")
    endif()
    vxc_reject_pinned_seed(${NAME} "${T_COMMAND};${T_ENV}")
    vxc_register_test(${NAME} ${T_TIER} "${T_PRESET}")
    foreach(preset ${T_SANITIZE})
        vxc_register_test(${preset}.${NAME} full ${preset})
    endforeach()
    list(APPEND T_ENV ${T_SOAK})
    set(T_TIMEOUT 3600)
    if(T_SOAK_SLOTS GREATER T_SLOTS)
        set(T_SLOTS ${T_SOAK_SLOTS})
    endif()
    if(T_SOAK)
        vxc_register_test(soak.${NAME} soak "${T_PRESET}")
    endif()
    if(SOAK IN_LIST ARGN AND NOT T_UNSEEDED)
        vxc_register_test(search.${NAME} search "${T_PRESET}")
    endif()
endfunction()

# A change to the simulator's schedule can make a single seed miss its bug, and it would still pass.
function(vxc_reject_pinned_seed NAME WORDS)
    if(NOT WORDS MATCHES "vxc-sim|run_seeds")
        return()
    endif()
    if(WORDS MATCHES "--seed[;= ]|run_seeds;[0-9]+;1;" OR
            (WORDS MATCHES "([0-9]+)[.][.]([0-9]+)" AND CMAKE_MATCH_1 EQUAL CMAKE_MATCH_2))
        message(FATAL_ERROR "test ${NAME}: a pinned simulator seed needs its planted bug; "
            "add it to tests/planted/regressions.txt instead")
    endif()
endfunction()

# One variant of a test. Reads the parsed options of vxc_add_test().
function(vxc_register_test NAME TIER PRESET)
    set(bin ${PROJECT_BINARY_DIR})
    if(PRESET)
        set(bin ${PROJECT_SOURCE_DIR}/build/${PRESET})
        list(APPEND T_REQUIRES build.${PRESET})
    endif()
    list(TRANSFORM T_COMMAND REPLACE "<bin>" ${bin})
    if(PRESET STREQUAL "tsan" OR VXC_SANITIZE)
        list(APPEND T_ENV "TSAN_OPTIONS=suppressions='${PROJECT_SOURCE_DIR}/tests/lib/tsan.supp'")
    endif()

    if(T_COMPUTES OR T_FIXTURE)
        set_property(GLOBAL APPEND PROPERTY vxc_computing_tests ${NAME})
    else()
        list(APPEND T_REQUIRES build.done)
    endif()
    # These tests share the processors, so each can take as long as all of them.
    if(TIER STREQUAL "soak" AND T_COMPUTES)
        set(T_TIMEOUT 14400)
    endif()

    set(options --bin ${bin} --timeout ${T_TIMEOUT} --log ${PROJECT_BINARY_DIR}/test-logs/${NAME}.log)
    if(T_FIXTURE)
        list(APPEND options --tier builds)
    else()
        list(APPEND options --tier ${TIER})
    endif()
    if(T_SINGLE_CASE OR T_FIXTURE)
        list(APPEND options --single-case)
    endif()
    if(T_IN_MEMORY AND NOT PRESET STREQUAL "asan" AND NOT TIER MATCHES "soak|search")
        list(APPEND options --in-memory)
    endif()
    # CTest's own timeout uses SIGKILL, which would leave mounts behind, so run_test.py's comes first.
    math(EXPR timeout "${T_TIMEOUT} + 60")
    if(TIER STREQUAL "search")
        list(APPEND options --search ${PROJECT_SOURCE_DIR}/tests/failed_seeds.txt)
        set(timeout 0) # the caller chooses the duration
    endif()
    set(only "")
    if(T_FIXTURE OR NOT TIER STREQUAL "default")
        set(only CONFIGURATIONS all)
    endif()
    add_test(NAME ${NAME} ${only} WORKING_DIRECTORY ${PROJECT_SOURCE_DIR}
        COMMAND python3 -S ${CMAKE_CURRENT_FUNCTION_LIST_DIR}/run_test.py ${options} -- ${T_COMMAND})

    set(labels ${NAME})
    set(prefix ${NAME})
    while(prefix MATCHES "^(.+)[.]")
        set(prefix ${CMAKE_MATCH_1})
        list(APPEND labels ${prefix})
    endwhile()
    if(T_FIXTURE)
        set_tests_properties(${NAME} PROPERTIES FIXTURES_SETUP ${NAME})
    else()
        list(APPEND labels tier:${TIER})
    endif()
    set_tests_properties(${NAME} PROPERTIES LABELS "${labels}" TIMEOUT ${timeout} COST ${T_COST}
        PROCESSORS ${T_SLOTS} RUN_SERIAL ${T_SERIAL} RESOURCE_LOCK "${T_LOCK}"
        FIXTURES_REQUIRED "${T_REQUIRES}" ENVIRONMENT "${T_ENV}")
endfunction()

# vxc_add_build(PRESET [TARGET…]): the fixture build.PRESET.
function(vxc_add_build PRESET)
    vxc_add_test(build.${PRESET} FIXTURE TIMEOUT 2400 COST 200 LOCK compiler
        COMMAND tests/runner/build ${PRESET} ${ARGN})
endfunction()

# Call after the last test. DEPENDS orders the tests of a run, and adds none to it.
function(vxc_finish_tests)
    get_property(computing GLOBAL PROPERTY vxc_computing_tests)
    vxc_add_test(build.done FIXTURE COMMAND true)
    set_tests_properties(build.done PROPERTIES DEPENDS "${computing}")
endfunction()
