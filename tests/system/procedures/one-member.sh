# shellcheck shell=bash
# Follows "Build from source" in install.md, and "Start a member by hand" in deploy.md without options.
boot 1
on 1 'man -w gaveld gavel >/dev/null; gaveld 2>gaveld.log &'
eventually on 1 'env -u GAVEL_ENDPOINTS gavel put app/motd hello' >/dev/null
on 1 'test -s .local/state/gavel/log/data.mdb; pkill --exact gaveld'
eventually on 1 'grep -q stopped gaveld.log'

# The service has a directory of its own.
on 1 'systemctl daemon-reload; systemctl start gaveld; test -s /var/lib/gavel/log/data.mdb'
expect '' "$(on 1 'env -u GAVEL_ENDPOINTS gavel ls -o value')"

# The released unit had DynamicUser=, so its directory was elsewhere.
on 1 'env -u GAVEL_ENDPOINTS gavel put app/motd kept; systemctl stop gaveld
    mkdir -p /run/systemd/system/gaveld.service.d
    printf "[Service]\\nUser=\\nDynamicUser=yes\\n" >/run/systemd/system/gaveld.service.d/released.conf
    systemctl daemon-reload; systemctl start gaveld; test -s /var/lib/private/gavel/log/data.mdb
    rm -r /run/systemd/system/gaveld.service.d; systemctl daemon-reload; systemctl restart gaveld
    test ! -L /var/lib/gavel' >/dev/null
expect kept "$(on 1 'env -u GAVEL_ENDPOINTS gavel get app/motd')"
