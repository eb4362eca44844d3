# shellcheck shell=bash
# Follows deploy.md when the configuration file comes after the package, "Grow a single member into
# a cluster" in deploy.md, and the purge in install.md.
boot 1 2 3
install_on first 1 2 3
await_ready_at 1 2 3

await_three_voters() { eventually at "$1" "[ \$(gavel member ls | grep -c ' voter') = 3 ]"; }

write_cluster_file 1 2 3
for number in 1 2 3; do at $number 'systemctl restart gaveld'; done
await_ready_at 1 2 3
eventually at 2 'gavel member ls | grep -c " http://gavel[123].example:7400 " | grep -qx 3'
at 1 'gavel put app/motd hello' >/dev/null

# Hosts that purge at the same time must not each rely on the others to keep the data.
for number in 1 2 3; do apt_at $number purge gavel >/run/purged$number & done
for _ in 1 2 3; do wait -n; done
expect 3 "$(cat /run/purged? | grep -c 'remains a voter until you run: gavel member rm')"
kept=$(for number in 1 2 3; do at $number 'ls -d /var/lib/gavel/log 2>/dev/null || true'; done | wc -l)
((kept >= 2)) || fail "only $kept hosts have kept the data"
expect "$kept" "$(cat /run/purged? | grep -c 'keeping the data in /var/lib/gavel')"

for number in 1 2 3; do at $number 'rm -rf /var/lib/gavel'; done
install_on first 1 2 3
await_ready_at 1 2 3
at 1 'gavel put app/motd mine' >/dev/null
write_cluster_file 1
at 1 '! systemctl restart gaveld 2>/dev/null'
expect 'failed 78' "$(property 1 ActiveState) $(property 1 ExecMainStatus)"
eventually on 1 'journalctl -u gaveld | grep -q "To keep its data"'

type_commands "$(from_page deploy.md 'gavel init prod default=')" >/dev/null
add_member 2
await_prod_voters 'default n2'
add_member 3
await_three_voters 1
await_ready_at 3
expect mine "$(at 3 'gavel get app/motd')"

# A removed member is not restarted in a loop, and its data may be deleted.
at 1 'gavel member rm n3' >/dev/null
eventually has 3 ActiveState inactive
at 3 '! systemctl start gaveld 2>/dev/null'
expect 'failed 78' "$(property 3 ActiveState) $(property 3 ExecMainStatus)"
expect 0 "$(apt_at 3 purge gavel | grep -c '^gavel: ' || true)"
at 3 'test ! -e /var/lib/gavel'

# A voter's data may be deleted only if the other voters form a majority without it.
install_on first 3
await_ready_at 3
add_member 3
await_three_voters 1
eventually at 2 'gavel member can-stop' >/dev/null
apt_at 2 purge gavel >/dev/null
at 2 'test ! -e /var/lib/gavel'
expect 1 "$(apt_at 3 purge gavel | grep -c 'keeping the data')"
