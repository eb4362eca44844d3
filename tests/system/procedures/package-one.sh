# shellcheck shell=bash
# Follows "Install the Debian package", "Installed files" and "Upgrade, remove or purge the package"
# in install.md.
make_version second 1
make_version third 2
# shellcheck disable=SC2016  # The stand-in expands it.
make_version hanging 3 '[ "$1" != __dispensable ] || exec sleep 600; exit 2'
boot 1 2 3

# This member is upgraded while it is stopped, and then runs during the rest of the scenario.
install_on first 3
at 3 'systemctl stop gaveld'
install_on second 3
at 3 'systemctl start gaveld'

at 1 "cp /packages/first.deb gavel_0.4.0_amd64.deb
    $(from_page install.md 'sudo apt install ./gavel_' | sed 's/sudo apt/apt --yes/')" >/dev/null 2>&1
await_ready_at 1
at 1 'gavel ready --endpoint 127.0.0.1:7400' >/dev/null
expect '127.0.0.1:7400 127.0.0.1:7500' "$(at 1 "ss -Hltn | awk '{ print \$4 }' | sort | xargs")"
expect 'root:_gavel:640 _gavel:_gavel:700' "$(at 1 'stat -c %U:%G:%a /etc/gavel/gaveld.toml /var/lib/gavel | xargs')"
expect '_gavel gaveld' "$(at 1 "ps -o user=,comm= $(property 1 MainPID) | xargs")"
expect '1min 30s 2min on-failure 5s 0 30s -500 65536' "$(for name in TimeoutStartUSec TimeoutStopUSec Restart \
    RestartUSec StartLimitIntervalUSec WatchdogUSec OOMScoreAdjust LimitNOFILE; do property 1 $name; done | xargs)"

# A new installation admits only root and the group gavel.
settings_on() { at "$1" "grep -v '^#' /etc/gavel/gaveld.toml | xargs"; }
restricted='require-access = true socket-group = gavel'
as_user='setpriv --reuid=1 --regid=1'
expect "$restricted" "$(settings_on 1)"
for endpoint in unix:/run/gavel/gaveld.sock 127.0.0.1:7400; do
    expect 1 "$(at 1 "$as_user --clear-groups gavel --endpoint $endpoint policy ls 2>&1 || true" | grep -c forbidden)"
done
at 1 "$as_user --groups=gavel gavel policy ls" >/dev/null

# Backups are scheduled only on request.
expect inactive "$(property 1 ActiveState gavel-backup.timer)"
at 1 'systemctl enable --quiet --now gavel-backup.timer; systemctl start gavel-backup'
expect 'active 1' "$(property 1 ActiveState gavel-backup.timer) $(at 1 'ls /var/lib/gavel-backups | wc -l')"
at 1 'gaveld recover --backup /var/lib/gavel-backups/*; rm -r /var/lib/gavel-backups' >/dev/null

# An upgrade replaces an unmodified configuration file, and a single member restarts at once.
install_on second 1
eventually runs_version 1 second
expect '# second' "$(at 1 'tail -n 1 /etc/gavel/gaveld.toml')"
expect "$restricted" "$(settings_on 1)"
expect first "$(version_in 1 /usr/lib/gavel/gaveld.previous)"
eventually has 1 ActiveState inactive gaveld-restart
install_on second 1
expect first "$(version_in 1 /usr/lib/gavel/gaveld.previous)"
eventually has 1 ActiveState inactive gaveld-restart

# No client has written, so the purge leaves nothing.
apt_at 1 purge gavel >/dev/null
expect '' "$(at 1 'ls -d /var/lib/gavel* /etc/gavel /usr/lib/gavel 2>/dev/null || true')"

# An upgrade of a version whose file had no restrictions adds none.
at 1 'mkdir /etc/gavel /var/lib/gavel-package; echo "# old" | tee /etc/gavel/gaveld.toml /var/lib/gavel-package/gaveld.toml' >/dev/null
for version in first second; do
    install_on $version 1
    eventually runs_version 1 $version
    eventually has 1 ActiveState inactive gaveld-restart
    expect '' "$(settings_on 1)"
    at 1 "$as_user --clear-groups gavel status" >/dev/null
done
expect '# second' "$(at 1 'tail -n 1 /etc/gavel/gaveld.toml')"
apt_at 1 purge gavel >/dev/null

# A modified configuration file is kept, and a stopped member stays stopped.
install_on first 1
await_ready_at 1
at 1 'gavel put app/motd hello; echo "log-level = \"warning\"" >>/etc/gavel/gaveld.toml; systemctl stop gaveld' >/dev/null
install_on second 1
expect 'log-level = "warning"' "$(at 1 'tail -n 1 /etc/gavel/gaveld.toml')"
expect 'inactive inactive' "$(property 1 ActiveState) $(property 1 ActiveState gaveld-restart)"
at 1 'systemctl start gaveld'

# A unit that names its own binary is restarted only once.
at 1 'cp /usr/bin/gaveld /usr/local/bin; mkdir /run/systemd/system/gaveld.service.d
    printf "[Service]\nExecStart=\nExecStart=/usr/local/bin/gaveld\n" >/run/systemd/system/gaveld.service.d/own.conf'
install_on third 1
eventually has 1 ActiveState inactive gaveld-restart
at 1 'rm -r /run/systemd/system/gaveld.service.d'

# A downgrade works like an upgrade.
install_on first 1
eventually runs_version 1 first

# The member comes back after the package is removed and installed again, and the only copy of its
# data survives a purge.
apt_at 1 remove gavel >/dev/null
expect '' "$(at 1 'pgrep gaveld || true')"
install_on first 1
await_ready_at 1
expect 'hello 1' "$(at 1 'gavel get app/motd') $(at 1 'grep -c ^log-level /etc/gavel/gaveld.toml')"
expect 1 "$(apt_at 1 purge gavel | grep -c 'keeping the data in /var/lib/gavel')"
at 1 'test ! -e /etc/gavel'

# A volume from another machine is a mount point with other owners.
at 1 'tar -cC /var/lib/gavel .' | at 2 'mkdir /var/lib/gavel; mount -t tmpfs none /var/lib/gavel
    tar -xC /var/lib/gavel; mkdir /var/lib/gavel/lost+found; chown -R 4711:4711 /var/lib/gavel'
# An invalid option does not make apt fail, and systemd does not retry the start.
at 2 'umask 077; mkdir /etc/gavel; echo "no-such-option = 1" >/etc/gavel/gaveld.toml'
install_on first 2
eventually has 2 ActiveState failed
expect '2 0' "$(property 2 ExecMainStatus) $(property 2 NRestarts)"
install_on second 2
at 2 ': >/etc/gavel/gaveld.toml; systemctl restart gaveld'
await_ready_at 2
expect hello "$(at 2 'gavel get app/motd')"

# systemd retries after a failure that may be transient.
at 2 'systemctl kill --signal=KILL gaveld'
eventually has 2 NRestarts 1
await_ready_at 2

# A purge empties a mount point that no client wrote to, and leaves files that are not the member's.
at 2 'systemctl stop gaveld; rm -r /var/lib/gavel/{log,state}; systemctl start gaveld'
await_ready_at 2
expect 0 "$(apt_at 2 purge gavel | grep -c '^gavel: ' || true)"
expect lost+found "$(at 2 'ls -A /var/lib/gavel')"

# A binary that hangs does not block the removal, and the data that it could not check is kept.
install_on first 2
await_ready_at 2
at 2 'systemctl stop gaveld'
install_on hanging 2
expect 1 "$(apt_at 2 purge gavel | grep -c 'keeping the data in /var/lib/gavel')"

# A joining member that waits for its cluster does not block apt either.
at 1 'rm -r /var/lib/gavel; mkdir /etc/gavel; echo "join = \"http://10.0.0.9:7400\"" >/etc/gavel/gaveld.toml'
install_on first 1
eventually on 1 'journalctl -u gaveld | grep -q "waiting to join"'
install_on third 1
expect activating "$(property 1 ActiveState)"

# The client package replaces the server package.
install_on client 1
expect '/usr/bin/gavel inactive' "$(at 1 'ls /usr/bin/gavel*') $(property 1 ActiveState)"

# After it has run for a minute, a binary counts as having served and becomes the rollback target.
has_run_for() { (($(at 3 "ps -o etimes= $(property 3 MainPID)") > $1)); }
eventually has_run_for 30
eventually has_run_for 61
at 3 'systemctl stop gaveld'
install_on third 3
expect second "$(version_in 3 /usr/lib/gavel/gaveld.previous)"
