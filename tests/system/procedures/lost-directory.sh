# shellcheck shell=bash
# Follows "Replace a failed member" and "Never restore a data directory from a copy" in
# membership.md.

# usage: replace N
replace() {
    on "$1" 'systemctl stop gaveld; rm -r /var/lib/gavel'
    admin member rm "n$1" >/dev/null
    add_member "$1"
    await_prod_voters 'n1 n2 n3'
    expect later "$(admin --endpoint "gavel$1.example" get app/motd)"
}

boot 1 2 3
start_secure_services

on 3 'systemctl stop gaveld; cp -a /var/lib/gavel copy; systemctl start gaveld'
await_ready 3
admin --endpoint gavel3.example put app/motd later >/dev/null
on 3 'systemctl stop gaveld; rm -r /var/lib/gavel; mv copy /var/lib/gavel; systemctl start gaveld || true'
eventually on 3 'journalctl -u gaveld GAVEL_EVENT=data-directory-stale -o cat | grep .' >/dev/null
replace 3
replace 2
