# shellcheck shell=bash
# Builds a preset and runs CTest and pytest on it, for scripts/test. A failed test does not stop the
# script: `summarise` reports all failures at the end.

export JOBS=${JOBS:-$(nproc)}
# Debian installs pytest for its own interpreter, which need not be the first one on the PATH.
python=/usr/bin/python3
command -v apt-get >/dev/null || python=python3
reports=() runner_failed=false

finished() { echo "scripts/test: $1 finished after $((SECONDS / 60)) min $((SECONDS % 60)) s"; }

# usage: build PRESET
build() {
    cmake --preset "$1" >/dev/null
    cmake --build --preset "$1" --parallel "$JOBS" -- --quiet
    finished "the build in build/$1"
}

# usage: new_report PRESET
# Sets `report` to the path of the next JUnit file.
new_report() {
    report=$PWD/build/$1/report-${#reports[@]}.xml
    rm -f "$report"
    reports+=("$report")
}

# usage: run_ctest PRESET [OPTION...]
run_ctest() {
    new_report "$1"
    # Tests of real processes mostly wait, so more of them run than there are processors.
    ctest --preset "$1" --parallel $((JOBS + 1)) --progress --output-junit "$report" --no-tests=ignore \
        ${TEST_NAME:+--tests-regex "$TEST_NAME"} "${@:2}" </dev/null |
        sed -E '/^ *Start +[0-9]+:|  Passed +[0-9.]+ sec$/d' || runner_failed=true
    finished CTest
}

# usage: run_pytest PRESET OPTION...
run_pytest() {
    local status=0
    new_report "$1"
    "$python" -m pytest --quiet --numprocesses $((2 * JOBS)) --dist loadgroup --build="build/$1" \
        --junitxml="$report" ${TEST_NAME:+-k "$TEST_NAME"} "${@:2}" </dev/null || status=$?
    # Exit code 5 means that no test matches the name.
    if [ $status != 0 ] && [ $status != 5 ]; then runner_failed=true; fi
    finished pytest
}

# usage: summarise [--fail-on-skip]
summarise() {
    "$python" tests/support/summary.py "$@" "${reports[@]}" && ! $runner_failed
}
