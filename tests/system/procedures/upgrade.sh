# shellcheck shell=bash
# Follows "Upgrade by hand" in upgrade.md. It starts with the released binary, if that is available.
released=$("$(dirname "${BASH_SOURCE[0]}")/../../e2e/upgrades/prepare" --print 8)

boot 1 2 3
for number in 1 2 3; do
    on $number 'cp /usr/bin/gaveld new'
    if [ -x "$released" ]; then on $number 'cat >/usr/bin/gaveld' <"$released"; fi
done
start_services

# shellcheck disable=SC2016  # The machine expands it.
on 1 'export GAVEL_ENDPOINTS=10.0.0.1:7400,10.0.0.2:7400,10.0.0.3:7400 count=0
    until [ -e enough ]; do gavel put "count/$((++count))" v >/dev/null; done; echo $count >count' &
writer=$!

last=$(leader 1)
for number in $((last % 3 + 1)) $(((last + 1) % 3 + 1)) "$last"; do
    on "$number" 'systemctl stop gaveld; install new /usr/bin/gaveld; systemctl start gaveld'
    await_ready "$number"
    eventually on "$number" "gavel member ls -o json | jq -e 'all(.[]; .lag != null and .lag < 10)'" >/dev/null
done

on 1 'touch enough'
wait $writer
expect "$(on 1 'cat count')" "$(on 2 'gavel ls count/ -o value' | wc -l)"
