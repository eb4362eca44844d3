# shellcheck shell=bash
# Follows "Move members to new addresses" in membership.md, for members that are known by host name
# and for one member at a time.

boot 1 2 3 4
start_services

for number in 1 2 3; do on $number 'systemctl stop gaveld'; done
for number in 1 2 3 4; do
    give_address $number 10.8.0.$number
    on $number 'sed -i s/10.0.0/10.8.0/ /etc/hosts'
done
for number in 1 2 3; do on $number 'sed -i s/10.0.0/10.8.0/ /etc/default/gaveld; systemctl start gaveld'; done
await_ready 1 2 3
expect hello "$(on 2 'gavel get app/motd')"
expect 3 "$(on 1 'gavel member ls' | grep -c ' gavel[123].example:7500 ')"

on 3 'systemctl disable --quiet --now gaveld'
on 3 'tar -cC / etc/default/gaveld var/lib/gavel; rm -r /var/lib/gavel' |
    on 4 'tar -xC /'
on 4 'sed -i s/10.8.0.3/10.8.0.4/ /etc/default/gaveld
    echo GAVELD_PEER_ADVERTISE=gavel4.example:7500 >>/etc/default/gaveld
    systemctl daemon-reload; systemctl start gaveld'
await_ready 4
eventually on 1 'gavel member ls | grep " n3 .* gavel4.example:7500 "' >/dev/null

# The moved member votes from its new address.
on 2 'systemctl stop gaveld'
on 4 'gavel put app/motd moved' >/dev/null
expect moved "$(on 1 'gavel get app/motd')"
