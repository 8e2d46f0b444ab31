# *_system.bats needs root, and *_tools.bats other shells and linters. The default tier also omits the files that run
# clusters, every command or a terminal, and the gate those that transfer much data.
set(extended "_tools$|^(access|check|debug|doctor|help|lock_run|member.*|redirect|site.*|snapshot|terminal|top)$")
set(full "^(bench|import_check|snapshot_pipe|transfer)$")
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
    vxc_add_test(cli.${name} TIER ${tier} COST 10 COMMAND bats --tap ${file})
endforeach()
