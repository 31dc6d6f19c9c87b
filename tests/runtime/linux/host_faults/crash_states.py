"""Brute-force model of the states that a power cut may leave after a generated script.

It shares nothing with the backends, which compare two versions of a file. It splits each call into
atomic steps, and applies every subset of the steps that no sync has covered.
"""

from itertools import product
from random import Random

SECTOR, ROOM = 512, 8 * 512


class Inode:
    def __init__(self) -> None:
        self.cached = b""
        self.sync()

    def sync(self) -> None:
        self.states = {(self.cached.ljust(ROOM, b"\0"), len(self.cached))}

    def write(self, offset: int, data: bytes) -> None:
        end, old = offset + len(data), self.cached
        self.cached = old[:offset].ljust(offset, b"\0") + data + old[end:]
        for low in range(offset // SECTOR * SECTOR, end, SECTOR):
            high = low + SECTOR
            sector = self.cached[low:high].ljust(SECTOR, b"\0")
            self.states |= {(disk[:low] + sector + disk[high:], n) for disk, n in self.states}
        self._grow(len(old))

    def truncate(self, size: int) -> None:
        kept = min(size, len(self.cached))
        self.cached = self.cached[:size].ljust(size, b"\0")
        self.states |= {(disk[:kept].ljust(ROOM, b"\0"), min(n, kept)) for disk, n in self.states}
        self._grow(kept)

    def _grow(self, old: int) -> None:
        sizes = {
            n for n in (*range(0, ROOM, SECTOR), len(self.cached)) if old <= n <= len(self.cached)
        }
        self.states |= {(disk, size) for disk, _ in self.states for size in sizes}


class Script:
    def __init__(self, seed: int) -> None:
        self.folder = f"s{seed}"
        self.lines = [f"os.mkdir({self.folder!r})"]
        self._names: dict[str, Inode] = {}
        self._moves: list[tuple[Inode, str]] = []
        self._synced: set[int] = set()
        draw = Random(seed)
        for name in "ab":
            self._call("write", name, draw)
            self._call("sync", name, draw)
        calls = [*["write"] * 4, "truncate", "rename", "rename", "unlink", "sync", "sync folder"]
        for _ in range(6):
            name = draw.choice("abc")
            self._call(draw.choice(calls) if name in self._names else "write", name, draw)

    def _call(self, call: str, name: str, draw: Random) -> None:
        path = f"{self.folder}/{name}"
        if name not in self._names:
            self._move(Inode(), name)
        file = self._names[name]
        if call == "write":
            offset = min(2500, draw.choice((len(file.cached), draw.randrange(1500))))
            byte, count = bytes([len(self.lines)]), draw.choice((20, 512, 700, 1300))
            file.write(offset, byte * count)
            line = f"n = os.open({path!r}, 0o101); os.pwrite(n, {byte!r} * {count}, {offset})"
            self.lines.append(f"{line}; os.close(n)")
        elif call == "truncate":
            file.truncate(size := draw.choice((0, draw.randrange(2000))))
            self.lines.append(f"os.truncate({path!r}, {size})")
        elif call == "rename":
            self._move(file, new := draw.choice("abc".replace(name, "")))
            self.lines.append(f"os.rename({path!r}, '{self.folder}/{new}')")
        elif call == "unlink":
            self._move(file, "")
            self.lines.append(f"os.unlink({path!r})")
        elif call == "sync":
            file.sync()
            self._synced.add(max(at for at, move in enumerate(self._moves) if move[0] is file))
            self.lines.append(f"sync({path!r})")
        else:
            self._synced.update(range(len(self._moves)))
            self.lines.append(f"sync({self.folder!r})")

    def _move(self, file: Inode, new: str) -> None:
        self._moves.append((file, new))
        self._names = _moved(self._names, file, new)

    def permits(self, found: dict[str, bytes]) -> bool:
        choices = [{True, at in self._synced} for at in range(len(self._moves))]
        for chosen in product(*choices):
            names: dict[str, Inode] = {}
            for is_kept, (file, new) in zip(chosen, self._moves, strict=True):
                names = _moved(names, file, new) if is_kept else names
            if names.keys() == found.keys() and all(
                any(disk[:size] == found[name] for disk, size in file.states)
                for name, file in names.items()
            ):
                return True
        return False


def _moved(names: dict[str, Inode], file: Inode, new: str) -> dict[str, Inode]:
    others = {name: each for name, each in names.items() if each is not file}
    return others | {new: file} if new else others
