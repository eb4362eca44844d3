"""Increments the key `counter` without losing a concurrent increment."""
from gavel import Conflict, Gavel

gavel = Gavel()
while True:
    entry = gavel.get('counter')
    value = (entry.json() if entry else 0) + 1
    try:
        gavel.put('counter', value, if_revision=entry.revision if entry else 0)
        break
    except Conflict:
        continue  # Another client was faster.
print(value)
