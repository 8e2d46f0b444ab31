#!/usr/bin/env bats
# Completion tests that need shellcheck, zsh and fish.
load helper
load completion

@test "the Bash script passes shellcheck" {
    vxc completion bash | shellcheck -s bash -
}

@test "zsh" {
    types zsh -f -i -- 'autoload -Uz compinit; compinit -u; source <(vxc completion zsh); echo re""ady\n' ready \
        'vxc map get my\t\t\n' 'value of my map' \
        'vxc map get x:\tkey\n' 'value of x:y' \
        'vxc map get q\tkey\n' 'value of a trap'
    [ ! -e seen ]
}

@test "fish" {
    types fish --private --no-config -i -- 'vxc completion fish | source; echo re""ady\n' ready \
        'vxc map get my\t\t\n' 'value of my map' \
        'vxc map get x:\tkey\n' 'value of x:y' \
        'vxc map get q\tkey\n' 'value of a trap'
    [ ! -e seen ]
}
