"""Runs a job on only one of the machines that start it. Usage: cron_job.py [SECONDS]"""
import sys
import time

from gavel import Gavel, LockTimeout

seconds = float(sys.argv[1]) if len(sys.argv) > 1 else 1
try:
    # An outage raises Unavailable, so that the job fails visibly instead of being skipped everywhere.
    lock = Gavel().lock('jobs/nightly', timeout=0)
except LockTimeout:
    print('skipped')
else:
    with lock:
        print('running', flush=True)
        time.sleep(seconds)
    print('done')
