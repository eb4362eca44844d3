# shellcheck shell=bash
# Follows deploy.md as a new user does, from the packages to a first lock, and then adds a member.
# shellcheck disable=SC2034  # workstation.sh reads it.
WORKSTATION=5
boot 1 2 3 4 5
install_on first 1 2 3 4
install_on client 5
await_ready_at 1 2 3 4

recipe=$(from_page deploy.md 'gavel init prod n1=')
expect 4 "$(grep -cvE '^(for|done)' <<<"$recipe")"
began=$SECONDS
start_secure_services
((SECONDS - began < 300)) || fail 'the first lock took more than five minutes'
eventually admin doctor >/dev/null

for number in 1 2 3; do
    expect 'root:_gavel:640' "$(at $number 'stat -c %U:%G:%a /etc/gavel/*.* | grep -v :700 | sort -u')"
    expect 1 "$(at $number 'grep -rl "PRIVATE KEY" /etc/gavel | wc -l')"
    expect 1 "$(at $number 'setpriv --reuid=1 --regid=1 --clear-groups \
        gavel --endpoint unix:/run/gavel/gaveld.sock get app/motd 2>&1 || true' | grep -c forbidden)"
done
expect 1 "$(on 5 'gavel --endpoint gavel1.example get app/motd 2>&1 || true' | grep -c tls-required)"

# A member is neither set up a second time nor restarted.
process=$(property 1 MainPID)
at 1 '! gaveld-setup n1 2>/dev/null'
expect "$process" "$(property 1 MainPID)"

type_commands "$(from_page deploy.md 'gavel cert member n1 --renew')" >/dev/null
on 5 'cat prod/certs/members/n1.crt' | at 1 'cmp - /etc/gavel/member.crt'
at 1 'systemctl reload gaveld'

# A cluster of one that has data keeps it, and keeps serving.
at 4 'gavel put mine kept; cp /etc/gavel/gaveld.toml before.toml' >/dev/null
type_commands "$(from_page membership.md 'gavel --cluster prod member init' | head -n 2)" >/dev/null
at 4 '! gaveld-setup n4 2>/dev/null && cmp before.toml /etc/gavel/gaveld.toml && test ! -e /etc/gavel/member.key'
await_ready_at 4
expect kept "$(at 4 'gavel get mine')"
at 4 'systemctl stop gaveld; rm -r /var/lib/gavel; systemctl start gaveld'
await_ready_at 4

# Neither a wrong folder nor a variable that overrides the configuration is accepted.
at 4 '! gaveld-setup n5 2>/dev/null && ! gaveld-setup "" 2>/dev/null'
at 4 'echo GAVELD_LISTEN=127.0.0.1:7400 >/etc/default/gaveld; ! gaveld-setup n4 2>/dev/null && rm /etc/default/gaveld'

# This host has no IPv6.
at 4 'mkdir /run/systemd/system/gaveld.service.d
    printf "[Service]\nRestrictAddressFamilies=~AF_INET6\n" >/run/systemd/system/gaveld.service.d/ipv4.conf
    systemctl daemon-reload'
add_member 4
await_prod_voters 'n1 n2 n3 n4'
expect hello "$(admin --endpoint gavel4.example get app/motd)"
