# shellcheck shell=bash
# Follows "Disk full" in troubleshooting.md: it enlarges the volume, and then deletes keys.

# usage: put_large KEY
# Prints the HTTP status.
put_large() {
    on 1 "head -c 1M /dev/zero | curl -s -o answer -w '%{http_code}' -X PUT --data-binary @- \
        -H 'Content-Type: application/octet-stream' \$GAVEL_ENDPOINTS/v1/config/$1"
}
is_taken() { [[ $(put_large "$1") = 20[01] ]]; }

# usage: grow_until_refused PREFIX
grow_until_refused() {
    local count
    for count in {1..300}; do [ "$(put_large "$1/$count")" != 507 ] || break; done
    expect storage-full "$(on 1 'jq -r .code answer')"
}

boot 1 2 3
for number in 1 2 3; do
    on $number 'install -dm 700 /var/lib/gavel
        mount -t tmpfs -o size=200m,mode=700 none /var/lib/gavel'
done
start_services

grow_until_refused first
eventually on 1 'gavel status -o json | grep -E "disk-(space|full)"' >/dev/null
for number in 1 2 3; do on $number 'mount -o remount,size=260m /var/lib/gavel'; done
eventually is_taken enlarged

grow_until_refused second
on 1 'gavel rm -r first' >/dev/null
eventually is_taken freed
expect hello "$(on 3 'gavel get app/motd')"
for number in 1 2 3; do expect 0 "$(on $number 'systemctl show --value -p NRestarts gaveld')"; done
