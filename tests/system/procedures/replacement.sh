# shellcheck shell=bash
# Follows two sections of membership.md: "Add a member", for one that is registered before it
# starts, and "Promote, demote, replace", for an entirely different set of voters.

# usage: join N [OPTION...]
# The manual's command is for the fourth machine, so this adapts it.
join() {
    local command
    command=$(from_page membership.md 'gaveld --name n4' | sed "s/n4/n$1/; s/10\.0\.0\.4/10.0.0.$1/g")
    on "$1" "$command ${*:2} 2>gaveld.log &"
}

boot 1 2 3 4 5
start_services

on 1 'gavel member add n4 --peer-address 10.0.0.4:7500 --voter' >/dev/null
expect 1 "$(on 1 'gavel member ls' | grep -c ' n4 ')"
join 4
await_voters 1 'n1 n2 n3 n4'

join 5 --join-as learner
await_ready 5
await_voters 5 'n1 n2 n3 n4'
eventually on 5 'gavel member replace 5 --dry-run | grep -q ^safe'
on 5 'gavel member replace 5' >/dev/null
await_voters 5 n5
for number in 1 2 3 4; do eventually on $number '! pgrep --exact gaveld'; done
expect hello "$(on 5 'gavel get app/motd')"
