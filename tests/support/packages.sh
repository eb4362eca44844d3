# shellcheck shell=bash
# Builds packages of later versions and installs them with apt, on machines that start as fresh
# Debian systems. Each machine finds the packages in /packages.

# usage: make_fresh_site BUILD
# tests/system/packages/prepare must have run.
make_fresh_site() {
    make_switch
    mkdir -p /run/installed/packages
    cp "$1"/package/gavel_*.deb /run/installed/packages/first.deb
    cp "$1"/package/gavel-client_*.deb /run/installed/packages/client.deb
    MACHINES_BASE=$(realpath "$1/package/debian")
    export MACHINES_BASE
}

# usage: make_version NAME NUMBER [SCRIPT]
# Call this before `boot`. If a shell script is given, it replaces gaveld.
make_version() {
    local root=/run/repacked
    dpkg-deb --raw-extract /run/installed/packages/first.deb $root
    sed -i "/^Version/s/$/+$2/" $root/DEBIAN/control
    echo "# $1" >>$root/usr/share/gavel/gaveld.toml
    if [ $# = 3 ]; then printf '#!/bin/sh\n%s\n' "$3" >$root/usr/bin/gaveld; fi
    printf '\n#%s' "$1" >>$root/usr/bin/gaveld
    rm $root/DEBIAN/md5sums
    dpkg-deb --build -Znone $root "/run/installed/packages/$1.deb" >/dev/null
    rm -r $root
}

# usage: at N SCRIPT
# This works like `on`, but gavel must find the member by itself.
at() { on "$1" "unset GAVEL_ENDPOINTS; $2"; }

# usage: apt_at N ARGUMENT...
# Runs apt-get without a terminal, and fails if it prompts or if a member blocks it, which takes at
# least the unit's 90 s. Linux shares the processors by session, so apt-get gets its own.
apt_at() {
    local said
    said=$(at "$1" "setsid --wait timeout 85 apt-get --yes -o Dpkg::Use-Pty=0 ${*:2} </dev/null" 2>&1) ||
        fail "apt-get ${*:2} on machine $1: $said"
    echo "$said"
}

# usage: install_on NAME N...
# Installs the package on all these machines at the same time.
install_on() {
    local number pid pids=()
    for number in "${@:2}"; do
        apt_at "$number" install --allow-downgrades --reinstall "/packages/$1.deb" >/dev/null &
        pids+=($!)
    done
    for pid in "${pids[@]}"; do wait "$pid"; done
}

# usage: version_in N FILE
# Prints the name that make_version gave the file, or `first`.
version_in() { on "$1" "tail -n 1 $2 | grep -axE '#[a-z]+' || echo '#first'" | cut -c 2-; }
version_on() { version_in "$1" "/proc/$(property "$1" MainPID)/exe"; }
runs_version() { [ "$(version_on "$1")" = "$2" ] && at "$1" 'gavel ready' >/dev/null; }

# usage: write_cluster_file N...
write_cluster_file() {
    local number
    for number; do
        from_page deploy.md '# /etc/gavel/gaveld.toml' | on "$number" 'mkdir -p /etc/gavel; cat >/etc/gavel/gaveld.toml'
    done
}

# Installs three members and writes the key app/motd.
install_cluster() {
    write_cluster_file 1 2 3
    install_on first 1 2 3
    await_ready_at 1 2 3
    at 1 'gavel put app/motd hello' >/dev/null
}

await_ready_at() {
    local number
    for number; do eventually at "$number" 'gavel ready' >/dev/null; done
}

# usage: doctor_says N PATTERN
doctor_says() { at "$1" "{ gavel doctor || true; } >doctor.log; grep -E '$2' doctor.log" >/dev/null; }
