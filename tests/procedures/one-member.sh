# shellcheck shell=bash
# operating.md: Install, One member.
boot 1
on 1 'man -w gaveld gavel >/dev/null; gaveld 2>gaveld.log &'
eventually on 1 'env -u GAVEL_ENDPOINTS gavel put app/motd hello' >/dev/null
on 1 'test -s .local/state/gavel/log/data.mdb; pkill --exact gaveld'
eventually on 1 'grep -q stopped gaveld.log'

# The service has a directory of its own.
on 1 'systemctl daemon-reload; systemctl start gaveld; test -s /var/lib/gavel/log/data.mdb'
expect '' "$(on 1 'env -u GAVEL_ENDPOINTS gavel ls -o value')"
