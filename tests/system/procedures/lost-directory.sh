# shellcheck shell=bash
# Follows "Replace a failed member" and "Never restore a data directory from a copy" in
# membership.md.
boot 1 2 3
start_services

on 3 'systemctl stop gaveld; cp -a /var/lib/gavel copy; systemctl start gaveld'
await_ready 3
on 3 'gavel put app/motd later; systemctl stop gaveld
    rm -r /var/lib/gavel; mv copy /var/lib/gavel; systemctl start gaveld || true' >/dev/null
eventually on 3 'journalctl -u gaveld GAVEL_EVENT=data-directory-stale -o cat | grep .' >/dev/null
on 3 'systemctl stop gaveld; rm -r /var/lib/gavel'
on 1 "$(from_page membership.md 'gavel member rm 3' | head -n 1)" >/dev/null
join_service 3
await_voters 1 'n1 n2 n3'
expect later "$(on 3 'gavel get app/motd')"

on 2 'systemctl stop gaveld; rm -r /var/lib/gavel'
on 1 'gavel member rm n2' >/dev/null
join_service 2
await_voters 3 'n1 n2 n3'
expect later "$(on 2 'gavel get app/motd')"
