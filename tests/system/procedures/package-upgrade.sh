# shellcheck shell=bash
# Follows "Upgrade with the Debian package" in upgrade.md. All hosts are upgraded at the same time,
# while clients write.
make_version second 1
boot 1 2 3 4
install_on client 4
install_cluster

# usage: write NAME
# Writes until the file `enough` exists, and prints the duration of each write in microseconds.
write() {
    on 4 "export GAVEL_ENDPOINTS=gavel1.example,gavel2.example,gavel3.example count=0
        until [ -e enough ]; do
            began=\${EPOCHREALTIME/./}
            gavel put $1/\$((++count)) v >/dev/null
            echo \$((\${EPOCHREALTIME/./} - began))
        done"
}

# Each member is offline from its log line `stopping` to its line `serving`. The machines share one
# clock.
expect_rolling_restarts() {
    local number
    expect "$1" "$(for number in 1 2 3; do
        on $number 'journalctl -u gaveld -o short-unix' | awk '$3 ~ /^gaveld/ && $4 ~ /^(stopping|serving)$/ { print $1, $4 }'
    done | sort -n | tail -n +4 | awk '{ print $2 }' | xargs | grep -o 'stopping serving' | wc -l)"
}

await_restarts() {
    local number
    for number in 1 2 3; do eventually has $number ActiveState inactive gaveld-restart; done
}

writers=()
for name in a b c d; do
    write $name >/run/writes-$name &
    writers+=($!)
done
install_on second 1 2 3
for number in 1 2 3; do eventually runs_version $number second; done
await_restarts
expect_rolling_restarts 3

# needrestart finds that a library was replaced.
for number in 1 2 3; do
    # shellcheck disable=SC2016  # The machine expands it.
    at $number 'library=$(realpath /usr/lib/*/liblmdb.so.0); cp $library copy; mv copy $library
        needrestart -r a -l >needrestart.log 2>&1' &
    writers+=($!)
done
for pid in "${writers[@]:4}"; do wait "$pid"; done
await_restarts
expect_rolling_restarts 6

on 4 'touch enough'
for pid in "${writers[@]:0:4}"; do wait "$pid"; done
count=$(cat /run/writes-? | wc -l)
longest=$(sort -n /run/writes-? | tail -n 1)
echo "$count writes; the longest took $((longest / 1000)) ms"
((longest < 1000000)) || fail 'a write took more than a second'
expect $((count + 1)) "$(at 1 'gavel ls -o value' | wc -l)"
at 1 'gavel doctor' >/dev/null
