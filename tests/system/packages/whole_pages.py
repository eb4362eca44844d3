"""usage: whole_pages.py LOADER

Extends the writable segments of an ELF64 file to multiples of 64 KiB. A kernel maps whole pages, and glibc's
loader takes its first memory from the rest of its last page. But qemu maps the loader in 4 KiB pages,
whatever page size it reports to the program.
"""
import struct
import sys
from pathlib import Path

PAGE = 1 << 16
loader = Path(sys.argv[1])
content = bytearray(loader.read_bytes())
[table] = struct.unpack_from('<Q', content, 0x20)
size, count = struct.unpack_from('<HH', content, 0x36)
for at in range(table, table + size * count, size):
    kind, flags, _, address, _, _, length = struct.unpack_from('<IIQQQQQ', content, at)
    if kind == 1 and flags & 2:  # The segment is PT_LOAD and writable.
        struct.pack_into('<Q', content, at + 40, length + -(address + length) % PAGE)
loader.write_bytes(content)
