# shellcheck shell=bash
# Follows security.md for certificates from LoadCredential=. A reload and gaveld-restart must work
# with them.

boot 1
install_on first 1
await_ready_at 1
at 1 'gavel cert ca; gavel cert member n1 --host 127.0.0.1; cp -r certs /root/certs
    gavel identity set app --policy everything; gavel token create app --file app.token' >/dev/null
on 1 'mkdir -p /etc/systemd/system/gaveld.service.d; cat >/etc/systemd/system/gaveld.service.d/tls.conf' <<'END'
[Service]
LoadCredential=tls.crt:/root/certs/members/n1.crt
LoadCredential=tls.key:/root/certs/members/n1.key
Environment=GAVELD_TLS_CERT=%d/tls.crt GAVELD_TLS_KEY=%d/tls.key
END
on 1 'systemctl daemon-reload; systemctl restart gaveld'

over_tls() { on 1 "GAVEL_ENDPOINTS=https://127.0.0.1:7400 GAVEL_CA=certs/member-ca.crt gavel --token-file app.token $1"; }
eventually over_tls 'put app/motd hello' >/dev/null

before=$(property 1 MainPID)
on 1 'systemctl reload gaveld'
expect "$before" "$(property 1 MainPID)"
expect hello "$(over_tls 'get app/motd')"

at 1 gaveld-restart >/dev/null
[ "$(property 1 MainPID)" != "$before" ] || fail 'gaveld-restart did not restart the member'
expect hello "$(over_tls 'get app/motd')"

# The reload still checks the configuration.
on 1 'mkdir -p /etc/gavel; echo "no-such-option = 1" >/etc/gavel/gaveld.toml'
if on 1 'systemctl reload gaveld' 2>/dev/null; then fail 'the reload accepted an unknown option'; fi
