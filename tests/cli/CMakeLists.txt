# *_system.bats needs root, and *_tools.bats other shells and linters. The default tier has the basic commands on one
# node. Large transfers, sites and diagnosis are in the full tier.
set(extended "_tools$|^(access|check|context|help|lock_run|member.*|redirect|shell|status|terminal|tls|user|views)$")
set(full "^(bench|import_check|snapshot|snapshot_pipe|transfer|site.*|debug|doctor|top)$")
set(system "_system$")

file(GLOB files CONFIGURE_DEPENDS *.bats)
foreach(file ${files})
    get_filename_component(name ${file} NAME_WE)
    set(tier default)
    foreach(other extended full system)
        if(name MATCHES "${${other}}")
            set(tier ${other})
        endif()
    endforeach()
    set(traits)
    if(name STREQUAL "status")
        set(traits IN_MEMORY) # a slow disk would be a finding
    endif()
    vxc_add_test(cli.${name} TIER ${tier} ${traits} COST 10 COMMAND bats --tap ${file})
endforeach()
