"""usage: whole_pages.py LOADER      Lets the segments of an ELF64 file end at multiples of 64 KiB.

A kernel maps whole pages, and glibc's loader takes its first memory from the rest of its last one. qemu
maps the loader in pages of 4 KiB, whatever size it tells the program."""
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
    if kind == 1 and flags & 2:  # PT_LOAD, and writable.
        struct.pack_into('<Q', content, at + 40, length + -(address + length) % PAGE)
loader.write_bytes(content)
