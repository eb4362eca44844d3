# shellcheck shell=bash
# Follows "Rolling restart" and "Roll back" in upgrade.md, with each way in which a member's restart
# can wait or end.
make_version second 1
make_version picky 2 'echo "gaveld: no such option any more" >&2; exit 2'
make_version broken 3 '[ "$*" = --check-config ]'
make_version worse 4 '[ "$*" = --check-config ]'
make_version third 5
boot 1 2 3
install_cluster

await_restart_over() { eventually on "$1" '! systemctl is-active --quiet gaveld-restart'; }
restart_logs() { on "$1" "journalctl -o cat _SYSTEMD_INVOCATION_ID=$(property "$1" InvocationID gaveld-restart) | grep -q '$2'"; }

# Without a quorum, no member restarts automatically.
for number in 2 3; do at $number 'systemctl stop gaveld'; done
install_on second 1
eventually restart_logs 1 'cannot reach a quorum'

# While one voter is offline, the member holds the restart lock and waits. The next member waits
# too.
at 2 'systemctl start gaveld'
eventually doctor_says 2 'gavel1: its restart is waiting because gavel3 is unreachable'
install_on second 2
eventually doctor_says 1 'gavel2: its restart is waiting for gavel1'

# The holder's host dies. Closing its session simulates the expiry after half an hour.
at 1 'systemctl kill --signal=KILL gaveld-restart; systemctl stop gaveld'
at 3 'systemctl start gaveld'
await_ready_at 2 3
at 2 "gavel session end --immediately $(at 2 'gavel session ls' | awk '/restart of gavel1/ { print $1 }')" >/dev/null
eventually doctor_says 3 'gavel2: its restart is waiting because gavel1 is unreachable'
expect first "$(version_on 2)"
at 1 'systemctl start gaveld'
eventually runs_version 2 second
install_on second 3
eventually runs_version 3 second
await_restart_over 3

# The new binary rejects the configuration, so the old one keeps running, even after a reboot.
member=$(property 1 MainPID)
install_on picky 1
eventually has 1 ActiveState failed gaveld-restart
expect "$member" "$(property 1 MainPID)"
doctor_says 2 'gavel1: the member was not restarted: the --check command failed'
at 1 'systemctl restart gaveld'
eventually runs_version 1 second

# The new binary never becomes ready. The first host tries it, and the others keep their old one.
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

# A second bad binary on that host does not replace the rollback target.
at "$first" 'systemctl stop gaveld'
install_on worse "$first"
at "$first" 'systemctl start --no-block gaveld'

# A host that is upgraded now waits, and gives up when the first host rolls back.
install_on worse "${whole[1]}"
eventually restart_logs "${whole[1]}" "the restart lock is held by gavel$first"
at "$first" "$(from_page upgrade.md 'sudo gaveld-restart --previous' | sed 's/sudo //')" 2>/dev/null
runs_version "$first" second
eventually has "${whole[1]}" ActiveState failed gaveld-restart
runs_version "${whole[1]}" second
doctor_says "$first" "gavel$first: it was sent back"
expect '' "$(at "$first" 'gavel session ls -o value')"

# apt rolls the failed host back. That does not show that the next host's binary is good.
on "$first" 'rm -r /etc/systemd/system/gaveld-restart.service.d'
install_on broken "$first"
eventually restart_logs "$first" restarting
install_on broken "${whole[0]}"
eventually restart_logs "${whole[0]}" "the restart lock is held by gavel$first"
install_on second "$first"
eventually has "${whole[0]}" ActiveState failed gaveld-restart
expect 'second second' "$(version_on "${whole[0]}") $(version_in "${whole[0]}" /usr/lib/gavel/current)"
await_restart_over "$first"

# A binary that rejects the data directory is not a rollback target, and causes no restart.
install_on first 1 2 3
for number in 1 2 3; do eventually runs_version $number first; done
for number in 1 2 3; do await_restart_over $number; done
expect 0 "$(at 1 'gavel doctor' | grep -c restart || true)"
member=$(property 2 MainPID)
at 2 'cp /usr/lib/gavel/gaveld.previous kept; cp /bin/false /usr/lib/gavel/gaveld.previous
    ! gaveld-restart --previous 2>/dev/null'
expect "$member first" "$(property 2 MainPID) $(version_in 2 /usr/lib/gavel/current)"

# A running member rolls back and forward under the restart lock.
at 2 'cp kept /usr/lib/gavel/gaveld.previous; gaveld-restart --previous' 2>/dev/null
runs_version 2 second
at 2 'gaveld-restart --installed' 2>/dev/null
runs_version 2 first
expect hello "$(at 2 'gavel get app/motd')"

# An upgrade replaces a manual restart that is waiting. That one must not reject the new binary as
# it exits.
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
await_restart_over 2

# After a failed check, a binary that has never served does not become the rollback target.
for number in 1 2 3; do at $number 'systemctl stop gaveld'; done
install_on third 2
at 2 'systemctl start gaveld'
install_on picky 2
eventually has 2 ActiveState failed gaveld-restart
expect 'third second' "$(version_on 2) $(version_in 2 /usr/lib/gavel/current)"
