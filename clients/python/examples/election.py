"""Campaigns for leadership, and hands it over at SIGTERM. Usage: election.py NAME"""
import signal
import sys
import threading

from gavel import Cancelled, Gavel, LockLost

stop = threading.Event()
signal.signal(signal.SIGTERM, lambda *_: stop.set())
gavel = Gavel()
while not stop.is_set():
    try:
        with gavel.lead('service/leader', sys.argv[1], stop=stop):
            print('leading', flush=True)
            while not stop.wait(0.1):
                pass  # The leader does one step of its work here. A loss raises LockLost.
        print('resigned')
    except (LockLost, Cancelled):
        continue
