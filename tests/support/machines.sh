# shellcheck shell=bash
# Provides machines for shell scenarios: containers with a real systemd and its journal, in which
# Gavel is installed. Machine N is gavelN.example at 10.0.0.N. It sees a copy of this system's
# files, or of the root in MACHINES_BASE. What it writes stays in memory and is discarded with the
# scenario.

# usage: within_namespaces COMMAND...
# Returns 77 if the system does not allow the necessary namespaces and mounts.
within_namespaces() {
    local kinds=(--mount --net --pid --kill-child --mount-proc) cgroup code=0
    cgroup=$(findmnt -nfo TARGET -t cgroup2) || return 77
    cgroup+=$(sed -n 's/^0:://p' /proc/self/cgroup)/gavel-machines-$$
    unshare "${kinds[@]}" sh -ec 'ip link add name probe type bridge; mount -t tmpfs none /run
        mkdir /run/a /run/b; mount -t overlay -o lowerdir=/run/a:/ none /run/b' || return 77
    mkdir "$cgroup" || return 77
    MACHINES_CGROUP=$cgroup unshare "${kinds[@]}" "$@" || code=$?
    eventually grep -q 'populated 0' "$cgroup/cgroup.events"
    find "$cgroup" -depth -type d -delete
    return $code
}

make_switch() {
    [ $$ = 1 ] || fail "it would change the mounts and the network of this system"
    mount -t tmpfs none /run
    ip link add name switch up type bridge
}

# usage: make_site BUILD
# Creates the network switch and the files that are installed on each machine.
make_site() {
    make_switch
    DESTDIR=/run/installed cmake --install "$1" --prefix /usr >/dev/null
}

# usage: boot N...
boot() {
    local number root
    for number; do
        root=/run/machine$number/root
        mkdir -p "/run/machine$number"/{root,upper,work} "$MACHINES_CGROUP/$number"
        mount -t overlay none "$root" \
            -o "lowerdir=/run/installed:${MACHINES_BASE:-/},upperdir=${root%/*}/upper,workdir=${root%/*}/work"
        [ -n "${MACHINES_BASE:-}" ] || make_bare "$root"
        give_names "$number" "$root"
        (
            echo 0 >"$MACHINES_CGROUP/$number/cgroup.procs"
            exec unshare --cgroup --pid --kill-child --mount-proc \
                sh -c 'mount -t cgroup2 none /sys/fs/cgroup && exec "$@"' sh \
                systemd-nspawn --quiet --register=no --keep-unit --link-journal=no --console=passive \
                --private-network --machine="gavel$number" --directory="$root" --boot </dev/null
        ) &
        eventually grep -m 1 . "$MACHINES_CGROUP/$number/payload/init.scope/cgroup.procs" \
            >"/run/machine$number/pid"
        ip link add name "port$number" up master switch type veth peer name eth0 \
            netns "$(<"/run/machine$number/pid")"
        give_address "$number" "10.0.0.$number"
        eventually on "$number" 'systemctl is-active multi-user.target systemd-journald' >/dev/null
    done
}

# Keeps this system's services, and any Gavel installed on it, from starting in the machine.
make_bare() {
    local units=$1/etc/systemd/system
    rm -rf "$1"/{etc,lib}/systemd/system/*.wants "$1"/lib/systemd/system-generators "$units"/gaveld*.* \
        "$1"/etc/{default/gaveld,gavel,fstab} "$1"/var/lib/{,private/}gavel
    mkdir -p "$units/sysinit.target.wants"
    ln -s /lib/systemd/system/systemd-journald.service "$units/sysinit.target.wants"
    ln -sf /lib/systemd/system/multi-user.target "$units/default.target"
    # An installation with DESTDIR does not create the user.
    systemd-sysusers --root="$1" gavel.conf 2>/dev/null
}

# usage: give_names N ROOT
give_names() {
    local number
    mkdir -p "$2/home/operator"
    rm -f "$2"/etc/{hostname,hosts,machine-id,resolv.conf}
    touch "$2/etc/machine-id" "$2/etc/resolv.conf"
    echo "gavel$1" >"$2/etc/hostname"
    echo '127.0.0.1 localhost' >"$2/etc/hosts"
    for number in {1..9}; do echo "10.0.0.$number gavel$number.example" >>"$2/etc/hosts"; done
}

# usage: give_address N ADDRESS
# Replaces the machine's address. `gavel` on that machine connects to the local member.
give_address() {
    echo "$2" >"/run/machine$1/address"
    on "$1" "ip address flush dev eth0; ip address add $2/24 dev eth0; ip link set eth0 up"
}

# usage: on N SCRIPT
# Runs the script on that machine as root.
on() {
    nsenter --target "$(<"/run/machine$1/pid")" --all env --ignore-environment --chdir=/home/operator \
        HOME=/home/operator PATH=/usr/bin:/usr/sbin:/bin:/sbin LANG=C.UTF-8 \
        GAVEL_ENDPOINTS="$(<"/run/machine$1/address"):7400" bash -euo pipefail -c "$2"
}

# usage: eventually COMMAND...
# Retries the command and prints the output of the attempt that succeeds. Fails after a minute.
eventually() {
    local end=$((SECONDS + 60)) said
    until said=$("$@" 2>&1); do
        ((SECONDS < end)) || fail "waited in vain for: $*"$'\n'"$said"
        sleep 0.1
    done
    [ -z "$said" ] || echo "$said"
}

fail() {
    echo "FAILED: $*" >&2
    exit 1
}

show_machines() {
    local folder
    for folder in /run/machine?; do
        echo "---- ${folder##*/}"
        on "${folder: -1}" 'journalctl --no-pager -n 25; tail -n 15 ./*.log' 2>/dev/null || true
    done
}
