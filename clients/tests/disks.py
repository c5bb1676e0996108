"""Reads all that a folder stores, also what RocksDB has compressed or split."""

from __future__ import annotations

import contextlib
import re
from collections.abc import Iterator
from pathlib import Path

from stranger import Seen

#: A write-ahead log has blocks of this size. A record that continues in the next one gets another header there.
LOG_BLOCK, LOG_HEADER = 32_768, 7
#: A block of a table ends with one of these types of compression, and a checksum of four bytes.
PLAIN, LZ4 = b"\x00", b"\x04"
TABLE_MAGIC = bytes.fromhex("f7cff485b741e288")


def stored(folder: Path) -> Iterator[Seen]:
    """Each file as it is, and decoded. Backups rename files, so names say nothing."""
    for path in folder.rglob("*"):
        # RocksDB may delete a file meanwhile.
        with contextlib.suppress(FileNotFoundError):
            if path.is_file():
                content = path.read_bytes()
                yield Seen(str(path), content)
                decoded = table_blocks(content) if content.endswith(TABLE_MAGIC) else log_records(content)
                yield Seen(f"{path}, decoded", b"".join(decoded))


def log_records(log: bytes) -> Iterator[bytes]:
    return (log[at + LOG_HEADER : at + LOG_BLOCK] for at in range(0, len(log), LOG_BLOCK))


def table_blocks(table: bytes) -> Iterator[bytes]:
    """The compressed blocks. Without the table's index, every place is tried at which a block can begin."""
    for start in [0, *(end.start() + 5 for end in re.finditer(b"[" + PLAIN + LZ4 + b"]", table))]:
        with contextlib.suppress(IndexError):
            yield lz4_block(table, start)


def lz4_block(table: bytes, at: int) -> bytes:
    """A block that begins with its length. Raises IndexError if there is none."""

    def take(count: int) -> bytes:
        nonlocal at
        at += count
        return table[at - count : at]

    def length(first: int) -> int:
        more = 255 if first == 15 else 0
        while more == 255:
            first += (more := take(1)[0])
        return first

    size, shift, block = 0, 0, bytearray()
    while (byte := take(1)[0]) >= 128:
        size, shift = size | (byte & 127) << shift, shift + 7
    size |= byte << shift
    while True:
        token = take(1)[0]
        block += take(length(token >> 4))
        if len(block) >= size:
            break
        distance = int.from_bytes(take(2), "little")
        if not 0 < distance <= len(block):
            raise IndexError
        for _ in range(length(token & 15) + 4):
            block.append(block[-distance])
    if len(block) != size or take(1) != LZ4:
        raise IndexError
    return bytes(block)
