# shellcheck shell=bash
# upgrade.md: Rolling restart, Roll back. Each way in which a turn waits or ends.
make_version second 1
make_version picky 2 'echo "gaveld: no such option any more" >&2; exit 2'
make_version broken 3 '[ "$*" = --check-config ]'
make_version worse 4 '[ "$*" = --check-config ]'
make_version third 5
boot 1 2 3
install_cluster

await_turn_over() { eventually on "$1" '! systemctl is-active --quiet gaveld-restart'; }
turn_says() { on "$1" "journalctl -o cat _SYSTEMD_INVOCATION_ID=$(property "$1" InvocationID gaveld-restart) | grep -q '$2'"; }

# Without a majority nobody restarts by itself.
for number in 2 3; do at $number 'systemctl stop gaveld'; done
install_on second 1
eventually turn_says 1 'cannot reach a quorum'

# With one voter away it has the lock, and waits. So does the next one.
at 2 'systemctl start gaveld'
eventually doctor_says 2 'gavel1: its restart is waiting because gavel3 is unreachable'
install_on second 2
eventually doctor_says 1 'gavel2: its restart is waiting for gavel1'

# The holder's host dies. The end of its session stands for the lapse after half an hour.
at 1 'systemctl kill --signal=KILL gaveld-restart; systemctl stop gaveld'
at 3 'systemctl start gaveld'
await_ready_at 2 3
at 2 "gavel session end $(at 2 'gavel session ls' | awk '/restart of gavel1/ { print $1 }')" >/dev/null
eventually doctor_says 3 'gavel2: its restart is waiting because gavel1 is unreachable'
expect first "$(version_on 2)"
at 1 'systemctl start gaveld'
eventually runs_version 2 second
install_on second 3
eventually runs_version 3 second
await_turn_over 3

# The new program refuses the configuration: the old one goes on, also after a reboot.
member=$(property 1 MainPID)
install_on picky 1
eventually has 1 ActiveState failed gaveld-restart
expect "$member" "$(property 1 MainPID)"
doctor_says 2 'gavel1: the member was not restarted: the --check command failed'
at 1 'systemctl restart gaveld'
eventually runs_version 1 second

# The new program never gets ready. The first host tries it, and the others keep theirs.
for number in 1 2 3; do
    at $number 'mkdir /etc/systemd/system/gaveld-restart.service.d'
    from_page upgrade.md '[Service]' | sed 's/20m/8s/' |
        at $number 'cat >/etc/systemd/system/gaveld-restart.service.d/override.conf'
done
install_on broken 1 2 3
for number in 1 2 3; do eventually has $number ActiveState failed gaveld-restart; done
whole=()
for number in 1 2 3; do
    if at $number 'gavel ready' >/dev/null; then whole+=("$number"); else first=$number; fi
done
expect 2 ${#whole[@]}
for number in "${whole[@]}"; do
    expect 'second second' "$(version_on "$number") $(version_in "$number" /usr/lib/gavel/current)"
done
doctor_says "${whole[0]}" "warning: gavel$first was not ready within 8s of its restart; the other members keep"

# Another bad program on that host costs no way back.
at "$first" 'systemctl stop gaveld'
install_on worse "$first"
at "$first" 'systemctl start --no-block gaveld'

# A host that is upgraded now waits, and gives up when the first one goes back.
install_on worse "${whole[1]}"
eventually turn_says "${whole[1]}" "the restart lock is held by gavel$first"
at "$first" "$(from_page upgrade.md 'sudo gaveld-restart --previous' | sed 's/sudo //')" 2>/dev/null
runs_version "$first" second
eventually has "${whole[1]}" ActiveState failed gaveld-restart
runs_version "${whole[1]}" second
doctor_says "$first" "gavel$first: it was sent back"
expect '' "$(at "$first" 'gavel session ls -o value')"

# apt sends the failed host back. That is no sign that the program of the next one is good.
on "$first" 'rm -r /etc/systemd/system/gaveld-restart.service.d'
install_on broken "$first"
eventually turn_says "$first" restarting
install_on broken "${whole[0]}"
eventually turn_says "${whole[0]}" "the restart lock is held by gavel$first"
install_on second "$first"
eventually has "${whole[0]}" ActiveState failed gaveld-restart
expect 'second second' "$(version_on "${whole[0]}") $(version_in "${whole[0]}" /usr/lib/gavel/current)"
await_turn_over "$first"

# A program that refuses the directory is no way back, and nothing is restarted for it.
install_on first 1 2 3
for number in 1 2 3; do eventually runs_version $number first; done
for number in 1 2 3; do await_turn_over $number; done
expect 0 "$(at 1 'gavel doctor' | grep -c restart || true)"
member=$(property 2 MainPID)
at 2 'cp /usr/lib/gavel/gaveld.previous kept; cp /bin/false /usr/lib/gavel/gaveld.previous
    ! gaveld-restart --previous 2>/dev/null'
expect "$member first" "$(property 2 MainPID) $(version_in 2 /usr/lib/gavel/current)"

# A member that serves goes back and forth in turn.
at 2 'cp kept /usr/lib/gavel/gaveld.previous; gaveld-restart --previous' 2>/dev/null
runs_version 2 second
at 2 'gaveld-restart --installed' 2>/dev/null
runs_version 2 first
expect hello "$(at 2 'gavel get app/motd')"

# An upgrade replaces a run by hand that waits, which does not turn the new program down as it ends.
at 1 'gavel lock gavel/restart -- sh -c "touch held; until [ -e free ]; do sleep 0.1; done"' &
holder=$!
eventually at 1 'test -e held'
at 2 '! gaveld-restart 2>by-hand.log' &
by_hand=$!
eventually doctor_says 1 'gavel2: its restart is waiting'
install_on second 2
wait $by_hand
expect second "$(version_in 2 /usr/lib/gavel/current)"
at 1 'touch free'
wait $holder
eventually runs_version 2 second
await_turn_over 2

# After a refused check, a program that has never served does not become the way back.
for number in 1 2 3; do at $number 'systemctl stop gaveld'; done
install_on third 2
at 2 'systemctl start gaveld'
install_on picky 2
eventually has 2 ActiveState failed gaveld-restart
expect 'third second' "$(version_on 2) $(version_in 2 /usr/lib/gavel/current)"
