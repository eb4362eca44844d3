# shellcheck shell=bash
# Follows "Enable TLS on a new cluster" and "Configure TLS under systemd" in security.md.

# usage: as_admin N SCRIPT
as_admin() { on "$1" "$(from_page security.md 'export GAVEL_ENDPOINTS' | head -n 1); $2"; }

boot 1 2 3
on 1 "$(from_page security.md 'gavel cert ca')
    gavel cert member n2 --host gavel2.example
    gavel cert member n3 --host gavel3.example" >/dev/null
for number in 2 3; do on 1 'tar -c --exclude=*-ca.key certs' | on $number 'tar -x'; done
for number in 1 2; do
    on $number "$(from_page security.md 'gaveld --name n1' | as_for $number |
        sed "s|/n1\.|/n$number.|g; s|//gavel1|//gavel$number|") 2>gaveld.log &"
done

on 3 "mkdir -p /etc/gavel; $(from_page security.md 'sudo install' | sed 's|sudo ||; s|/n1\.|/n3.|')"
from_page security.md 'tls-cert = ' | on 3 'cat >/etc/gavel/gaveld.toml'
from_page deploy.md GAVELD_NAME= | as_for 3 | grep -v INSECURE | on 3 'cat >/etc/default/gaveld
    echo GAVELD_ADVERTISE=https://gavel3.example:7400 >>/etc/default/gaveld'
on 3 'systemctl daemon-reload; systemctl start gaveld'

# A probe needs no certificate.
await_ready 1 2 3
eventually on 2 "$(from_page security.md 'export GAVEL_ENDPOINTS')" >/dev/null
as_admin 2 'gavel put app/motd hello' >/dev/null
expect hello "$(as_admin 2 'gavel get app/motd --endpoint gavel3.example')"
expect 1 "$(on 2 'gavel get app/motd 2>&1 || true' | grep -c tls-required)"

# This follows "The Unix socket" in security.md.
expect hello "$(on 3 'env -u GAVEL_ENDPOINTS gavel get app/motd')"
on 3 "$(from_page security.md 'curl --unix-socket')" >/dev/null
expect 1 "$(on 3 'setpriv --reuid=1 env -u GAVEL_ENDPOINTS gavel get app/motd 2>&1 || true' |
    grep -c certificate-required)"

# This follows "Named clusters" in cli.md.
from_page cli.md 'default = ' | on 2 'mkdir -p .config/gavel; cat >.config/gavel/config.toml'
expect hello "$(on 2 'gavel --cluster prod get app/motd')"

# This follows "Enable access control on a running cluster" and "Policies and permissions" in
# access.md.
as_root() { on 3 "unset GAVEL_ENDPOINTS; $1"; }
as_root "$(from_page access.md 'gavel access enable')" >/dev/null
as_root "$(from_page access.md GAVEL_TOKEN_FILE=)" >/dev/null
as_root "$(from_page access.md 'gavel access status')" >/dev/null
from_page access.md '{"rules"' | as_root 'gavel policy set deployers --file -' >/dev/null
expect 1 "$(as_root 'gavel put other 1 --token-file ci.token 2>&1 || true' |
    grep -c 'ci lacks the permission write')"
expect admin "$(as_admin 2 'gavel access status -o value')"
as_admin 2 'gavel doctor' >/dev/null

# As upgrade.md says, a rolling restart needs no certificate and no access token.
as_root 'gavel identity set anonymous --no-policies; gaveld-restart' >/dev/null 2>&1
expect 2 "$(as_root 'gavel status -o json | jq ".[0].boot"')"

# This follows "Enable access control on a new cluster" in access.md.
on 2 "$(from_page access.md '(umask 077')
    gaveld --data-dir closed --listen 127.0.0.1:7410 --peer-listen 127.0.0.1:7510 --require-access \
        --first-token-file admin.token 2>closed.log &"
eventually on 2 'gavel --endpoint 127.0.0.1:7410 --token-file admin.token policy ls' >/dev/null

boot 4
on 4 "$(from_page access.md '(umask 077')
    mkdir -p /etc/gavel /etc/systemd/system/gaveld.service.d; cp admin.token /etc/gavel"
from_page access.md '[Service]' | on 4 'cat >/etc/systemd/system/gaveld.service.d/override.conf'
on 4 'systemctl daemon-reload; systemctl start gaveld'
eventually on 4 'gavel --endpoint 127.0.0.1 --token-file admin.token policy ls' >/dev/null
on 4 'systemctl reload gaveld'
expect 1 "$(on 4 'gavel --endpoint 127.0.0.1 put a 1 2>&1 || true' | grep -c 'no access token')"
