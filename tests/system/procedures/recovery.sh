# shellcheck shell=bash
# Follows "Recover from quorum loss" in recovery.md and "Restore a cluster from a backup" in
# backup.md, under systemd.

stop_everything() {
    for number in 1 2 3; do on $number "$(from_page recovery.md 'systemctl disable') --quiet"; done
    for number in 2 3; do on $number 'rm -r /var/lib/gavel'; done
}

# usage: recover_cluster OPTION
# Runs steps 3 to 6 on the first machine, from the source that the option names.
recover_cluster() {
    local cluster
    cluster=$(on 1 "gaveld recover $1" | sed -n 's/.*--accept-loss \([0-9a-f]*\).*/\1/p')
    on 1 "gaveld recover $1 --make-cluster /var/lib/gavel --peer-address 10.0.0.1:7500 \
        --accept-loss $cluster --access open" >/dev/null
    on 1 'sed -i /INITIAL_CLUSTER/d /etc/default/gaveld; systemctl enable --quiet --now gaveld'
    join_service 2
    join_service 3
    await_voters 1 'n1 n2 n3'
}

boot 1 2 3
start_services
on 1 'gavel backup gavel.backup; gavel put app/motd "last words"' >/dev/null 2>&1

stop_everything
on 1 "$(from_page recovery.md 'mv /var/lib')"
recover_cluster '--data-dir /var/lib/gavel-old'
expect 'last words' "$(on 3 'gavel get app/motd')"

stop_everything
on 1 'rm -r /var/lib/gavel /var/lib/gavel-old'
recover_cluster '--backup gavel.backup'
expect hello "$(on 3 'gavel get app/motd')"
