# shellcheck shell=bash
# Follows "Bootstrap by hand" in deploy.md, and "Add a member", "Remove a member" and "Move members
# to new addresses" in membership.md.

# usage: start N COMMAND
start() { on "$1" "$2 2>gaveld.log &"; }
stop() {
    on "$1" 'pkill --exact gaveld'
    eventually on "$1" '! pgrep --exact gaveld'
}

boot 1 2 3 4
for number in 1 2 3; do start $number "$(from_page deploy.md 'gaveld --name n1' | as_for $number)"; done
await_ready 1 2 3
on 2 'gavel put app/motd hello' >/dev/null

start 4 "$(from_page membership.md 'gaveld --name n4')"
await_voters 1 'n1 n2 n3 n4'
expect hello "$(on 4 'gavel get app/motd')"
on 1 'gavel member rm n4' >/dev/null
eventually on 4 '! pgrep --exact gaveld'

for number in 1 2 3; do
    stop $number
    give_address $number 10.8.0.$number
done
for number in 1 2 3; do start $number "$(from_page membership.md 'gaveld --data-dir' | as_for $number)"; done
await_ready 1 2 3
expect hello "$(on 3 'gavel get app/motd')"
expect 3 "$(on 1 'gavel member ls' | grep -c ' 10.8.0.[123]:7500 ')"

# Later starts no longer need the addresses.
for number in 1 2 3; do stop $number; done
for number in 1 2 3; do
    start $number "$(from_page membership.md 'gaveld --data-dir' | as_for $number | head -n 1 | tr -d \\\\)"
done
await_ready 1 2 3
on 2 'gavel put app/motd again' >/dev/null
