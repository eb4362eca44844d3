# shellcheck shell=bash
# Follows "Start a member by hand" in deploy.md, and "Add a member", "Remove a member" and "Move
# members to new addresses" in membership.md.

start() { on "$1" "$(from_page deploy.md 'gaveld --config' | sed "s/n1/n$1/") 2>gaveld.log &"; }
stop() {
    on "$1" 'pkill --exact gaveld'
    eventually on "$1" '! pgrep --exact gaveld'
}

boot 1 2 3 4
type_commands "$(from_page deploy.md 'gavel init prod n1=' | grep -vE 'ssh|lock')" >/dev/null
for number in 1 2 3; do start $number; done
await_ready 1 2 3
await_prod_voters 'n1 n2 n3'
admin put app/motd hello >/dev/null

type_commands "$(from_page membership.md 'gavel --cluster prod member init' | grep -v ssh)" >/dev/null
start 4
await_prod_voters 'n1 n2 n3 n4'
expect hello "$(admin --endpoint gavel4.example get app/motd)"
admin member rm n4 >/dev/null
eventually on 4 '! pgrep --exact gaveld'

for number in 1 2 3; do
    stop $number
    give_address $number 10.8.0.$number
    from_page membership.md 'advertise = ' | sed "/advertise/s/0\.1:/0.$number:/" |
        on $number "sed -i /advertise/d n$number/gaveld.toml; cat >>n$number/gaveld.toml"
    on 1 "gavel cert member n$number --renew --dir prod/certs --host 10.8.0.$number >/dev/null
        cat prod/certs/members/n$number.crt" | on $number "cat >n$number/member.crt"
done
for number in 1 2 3; do start $number; done
await_ready 1 2 3
expect hello "$(admin --endpoint 10.8.0.3 get app/motd)"
expect 3 "$(admin --endpoint 10.8.0.1 member ls | grep -c ' 10.8.0.[123]:7500 ')"

# Later starts no longer need the addresses.
for number in 1 2 3; do stop $number; done
for number in 1 2 3; do
    on $number "sed -i /peer-addresses/d n$number/gaveld.toml"
    start $number
done
await_ready 1 2 3
admin --endpoint 10.8.0.2 put app/motd again >/dev/null
