# shellcheck shell=bash
# Follows "Run under systemd" in deploy.md, "Logs" in monitoring.md, and the skipping of slots under
# systemd in recovery.md.

boot 1 2 3
start_services
first=$(leader 1)
other=$((first % 3 + 1))

command=$(from_page monitoring.md journalctl)
eventually on "$first" "$command | grep -q '^role role=leader leader=$first ballot='"

# journald keeps every line of the service, because it may be an audit record.
expect 0 "$(property 1 LogRateLimitIntervalUSec)"

# jemalloc reads this file. If the sandbox hides it, jemalloc maps freed memory again.
on 1 "cat /proc/$(property 1 MainPID)/root/proc/sys/vm/overcommit_memory" >/dev/null

on "$first" 'systemctl stop gaveld'
expect 'success 0' "$(property "$first" Result) $(property "$first" ExecMainStatus)"
expect hello "$(on $other 'gavel get app/motd')"
on "$first" 'systemctl start gaveld'
await_ready "$first"

on 1 'echo "log-level = \"warning\"" >/etc/gaveld.toml
    echo GAVELD_CONFIG=/etc/gaveld.toml >>/etc/default/gaveld
    systemctl restart gaveld
    echo "log-level = \"info\"" >/etc/gaveld.toml
    systemctl reload gaveld'
eventually on 1 'journalctl -u gaveld -o cat | grep ^reloaded' >/dev/null
on 1 'chmod 600 /etc/default/gaveld; echo GAVELD_LOG_LEVEL=debug >>/etc/default/gaveld; systemctl reload gaveld'
eventually on 1 'journalctl -u gaveld -o cat | grep -q "^reloaded log_level=debug"'
on 1 'sed -i /GAVELD_LOG_LEVEL/d /etc/default/gaveld; systemctl reload gaveld'
eventually on 1 'journalctl -u gaveld -o cat | grep ^reloaded | tail -n 1 | grep -q log_level=info'

on 1 'echo GAVELD_SKIP_SLOTS=2,3 >>/etc/default/gaveld; systemctl restart gaveld'
eventually on 1 'journalctl -u gaveld -o cat | grep -c "nothing to skip" | grep -qx 2'
await_ready 1

# The watchdog's signal reaches a stopped process only when it continues.
on 2 'systemctl kill --signal=STOP gaveld'
eventually on 2 'journalctl -u gaveld | grep "Watchdog timeout"' >/dev/null
eventually on 2 'systemctl show -p NRestarts gaveld | grep -q =1'
await_ready 2

on 3 'echo GAVELD_ALPHA=many >>/etc/default/gaveld; ! systemctl restart gaveld 2>/dev/null'
expect 'failed 2 0' "$(property 3 ActiveState) $(property 3 ExecMainStatus) $(property 3 NRestarts)"
