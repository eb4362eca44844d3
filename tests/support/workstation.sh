# shellcheck shell=bash
# Types the manual's commands on the administrator's machine, which is the machine WORKSTATION.
WORKSTATION=1

# usage: type_commands SCRIPT
# The machines have no SSH server, so scp and ssh are functions. A copy belongs to an ordinary user.
# shellcheck disable=SC2317  # The script calls the functions.
type_commands() (
    gavel() { on "$WORKSTATION" "unset GAVEL_ENDPOINTS; gavel ${*@Q}"; }
    scp() {
        local source=${*: -2:1} host=${*: -1}
        on "$WORKSTATION" "tar -cC ${source%/*} --owner=1000 --group=1000 ${source##*/}" |
            on "${host//[^0-9]/}" 'tar -x'
    }
    ssh() {
        [ "$1" != -t ] || shift
        on "${1//[^0-9]/}" "unset GAVEL_ENDPOINTS; sudo() { \"\$@\"; }; ${*:2}"
    }
    eval "$1"
)

# usage: admin ARGUMENT...
admin() { type_commands "gavel --cluster prod ${*@Q}"; }

# usage: await_prod_voters NAMES
# Waits until the cluster has exactly these voters, given in sorted order.
await_prod_voters() { eventually has_prod_voters "$1"; }
has_prod_voters() { [ "$(admin member ls | awk '$3 ~ /^voter/ { print $2 }' | sort | xargs)" = "$1" ]; }

# Follows "Bootstrap a cluster" in deploy.md, and writes the key app/motd.
start_secure_services() {
    expect 'I hold the lock' "$(type_commands "$(from_page deploy.md 'gavel init prod n1=')" | tail -n 1)"
    admin put app/motd hello >/dev/null
}

# usage: add_member N [OPTION]
# Follows "Add a member" in membership.md for machine N. OPTION is a further line for gaveld.toml.
add_member() {
    local commands
    commands=$(from_page membership.md 'gavel --cluster prod member init' | sed "s/4/$1/g")
    type_commands "$(head -n 1 <<<"$commands")" >/dev/null
    on "$WORKSTATION" "echo '${2:-}' >>prod/hosts/n$1/gaveld.toml"
    type_commands "$(tail -n +2 <<<"$commands")" >/dev/null
}
