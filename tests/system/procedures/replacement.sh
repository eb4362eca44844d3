# shellcheck shell=bash
# Follows two sections of membership.md: "Add a member", for one that is registered before it
# starts, and "Promote, demote, replace", for an entirely different set of voters.

boot 1 2 3 4 5
start_secure_services

admin member add n4 --peer-address gavel4.example:7500 --voter >/dev/null
expect 1 "$(admin member ls | grep -c ' n4 ')"
add_member 4
await_prod_voters 'n1 n2 n3 n4'

add_member 5 'join-as = "learner"'
await_ready 5
await_prod_voters 'n1 n2 n3 n4'
eventually on 5 'env -u GAVEL_ENDPOINTS gavel member replace 5 --dry-run | grep -q ^safe'
admin --endpoint gavel5.example member replace 5 >/dev/null
for number in 1 2 3 4; do eventually on $number '! pgrep --exact gaveld'; done
expect n5 "$(admin --endpoint gavel5.example member ls -o value)"
expect hello "$(admin --endpoint gavel5.example get app/motd)"
