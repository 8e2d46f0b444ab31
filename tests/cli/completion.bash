# Shared by completion.bats and completion_tools.bats.

setup_file() {
    cli_setup
    cli_start_node
    vxc map put greetings hello 'value of greetings'
    vxc map put 'my map' 'a key' 'value of my map'
    vxc map put x:y key 'value of x:y'
    # shellcheck disable=SC2016 # a name that a shell would obey
    vxc map put 'q$(touch seen)' key 'value of a trap'
    vxc counter add hits 5
}

# types SHELL…: Tab completes names with blanks and colons; what stands there then is the name.
types() {
    HOME=$PWD PS1='$ ' TERM=dumb "$BATS_TEST_DIRNAME/../lib/keys.py" "$@"
}
