"""Runs a job once a day, on one of the machines that start it. Usage: cron_job.py [SECONDS]"""
import sys
import time

from gavel import Gavel, Lock

seconds = float(sys.argv[1]) if len(sys.argv) > 1 else 1


def job(run: Lock) -> None:
    print('running', run.label, flush=True)
    time.sleep(seconds)


# An outage raises Unavailable, so that the job fails visibly instead of being skipped everywhere.
print('done' if Gavel().run_once('jobs/nightly', job, every=24 * 3600, timeout=5) else 'skipped')
