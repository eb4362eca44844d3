"""usage: in_python.py PORT

Uses python3-consul as an application would.
"""
import sys
import threading
import time

import consul  # type: ignore[import]

client = consul.Consul(port=int(sys.argv[1]))
kv, sessions = client.kv, client.session

index, entry = kv.get('py/a')
assert entry is None
other = consul.Consul(port=int(sys.argv[1]))
began = time.monotonic()
threading.Timer(0.2, lambda: other.kv.put('py/a', 'ü'.encode(), flags=2**63 + 1)).start()
while entry is None:  # After a change of leader, the query of an absent key may return with a newer index.
    asked = index
    index, entry = kv.get('py/a', index=asked, wait='30s')
    assert int(index) > int(asked) and time.monotonic() - began < 30
assert (entry['Value'].decode(), entry['Flags']) == ('ü', 2**63 + 1)
assert not kv.put('py/a', 'late', cas=0) and kv.put('py/a', b'\0\xff', cas=entry['ModifyIndex'])
assert kv.put('py/folder/', None) and kv.put('py/folder/b', 'b')
assert kv.get('py/', keys=True, separator='/')[1] == ['py/a', 'py/folder/']
index, entries = kv.get('py/', recurse=True, consistency='consistent')
assert [each['Value'] for each in entries] == [b'\0\xff', None, b'b']

first, second = (sessions.create(name='py', ttl=30, lock_delay=0, behavior='delete') for _ in range(2))
assert kv.put('py/lock', 'first', acquire=first) and not kv.put('py/lock', 'second', acquire=second)
assert sessions.renew(first)['ID'] == sessions.info(first)[1]['ID'] == kv.get('py/lock')[1]['Session']
assert sessions.destroy(first) and kv.get('py/lock')[1] is None
assert kv.put('py/lock', 'second', acquire=second) and kv.put('py/lock', '', release=second)
assert sessions.destroy(second) and sessions.list()[1] == []

assert len(client.status.peers()) == len(client.agent.members()) == len(client.catalog.nodes()[1]) == 3
assert kv.delete('py/', recurse=True) and kv.get('py/', recurse=True)[1] is None
