#!/bin/bash
# usage: gavel lock NAME -- job.sh
# This is the job of the command line. ../journal.py describes what it records.
set -eu
record() { echo "${EPOCHREALTIME/,/.} $JOB $*" >>"$JOURNAL"; }

# Each `timeout` starts a process group of its own.
case ${1:-outer} in
    outer)
        timeout 1h "$0" inner
        written=$(gavel put --guard "$GAVEL_LOCK_NAME" "$GAVEL_LOCK_TOKEN" -o json)
        [[ $written =~ \"revision\":\ *([0-9]+) ]]
        record wrote "${BASH_REMATCH[1]}"
        ;;
    inner) timeout 1h "$0" work ;;
    work)
        record begin "$GAVEL_LOCK_TOKEN"
        while [ -e "$WORK" ]; do
            record work
            sleep 0.2
        done
        ;;
esac
