"""A single-process Python substitute for Redis, with the commands that the mesh uses.

The effect of a command depends only on the earlier commands and their times, so a journal of
commands is enough to recover from a crash. This matches `appendonly yes` with `appendfsync always`.
"""

from __future__ import annotations

import asyncio
import fnmatch
import json
import os
import time
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any

Id = tuple[int, int]


class Wrong(Exception):
    """An error reply, sent after a minus sign."""


class Said(str):
    """A status reply, sent after a plus sign. Other strings are values."""


@dataclass
class Held:
    """A pending entry, which was delivered to a consumer but not acknowledged."""

    consumer: str
    since: int
    times: int = 1


@dataclass
class Group:
    last: Id
    pending: dict[Id, Held] = field(default_factory=dict)


@dataclass
class Stream:
    entries: dict[Id, list[str]] = field(default_factory=dict)
    last: Id = (0, 0)
    groups: dict[str, Group] = field(default_factory=dict)

    def after(self, start: Id, count: int) -> list[Id]:
        return [entry for entry in self.entries if entry > start][:count]

    def show(self, ids: list[Id]) -> list[Any]:
        return [[format_id(entry), self.entries.get(entry)] for entry in ids]


def format_id(entry: Id) -> str:
    return f"{entry[0]}-{entry[1]}"


def id_of(text: str) -> Id:
    first, _, second = text.partition("-")
    return int(first), int(second or 0)


class Data:
    """The database state. `now` is the time of the current command, in milliseconds."""

    def __init__(self) -> None:
        self.values: dict[str, Any] = {}
        self.ends: dict[str, int] = {}
        self.now = 0

    def do(self, now: int, words: list[str]) -> Any:
        self.now = now
        for key in [key for key, end in self.ends.items() if end <= now]:
            del self.values[key], self.ends[key]
        method = getattr(self, f"do_{words[0].lower()}", None)
        if method is None:
            raise Wrong(f"ERR unknown command '{words[0]}'")
        return method(*words[1:])

    def stream(self, key: str) -> Stream:
        found = self.values.get(key)
        if found is not None and not isinstance(found, Stream):
            raise Wrong("WRONGTYPE Operation against a key holding the wrong kind of value")
        return found or Stream()

    def group(self, key: str, name: str) -> tuple[Stream, Group]:
        stream = self.stream(key)
        if name not in stream.groups:
            raise Wrong(f"NOGROUP No such key '{key}' or consumer group '{name}'")
        return stream, stream.groups[name]

    def do_set(self, key: str, value: str, *options: str) -> str:
        self.values[key] = value
        self.ends.pop(key, None)
        match [word.upper() for word in options]:
            case ["PX", after]:
                self.ends[key] = self.now + int(after)
            case ["EX", after]:
                self.ends[key] = self.now + 1000 * int(after)
        return Said("OK")

    def do_get(self, key: str) -> str | None:
        value: str | None = self.values.get(key)
        return value

    def do_del(self, *keys: str) -> int:
        for key in keys:
            self.ends.pop(key, None)
        return sum(self.values.pop(key, None) is not None for key in keys)

    def do_exists(self, key: str) -> int:
        return int(key in self.values)

    def do_incrby(self, key: str, amount: str) -> int:
        self.values[key] = str(int(self.values.get(key, 0)) + int(amount))
        return int(self.values[key])

    def do_expire(self, key: str, seconds: str) -> int:
        if key in self.values:
            self.ends[key] = self.now + 1000 * int(seconds)
        return int(key in self.values)

    def do_scan(self, cursor: str, *options: str) -> list[Any]:
        pattern = options[1] if options else "*"
        return ["0", [key for key in self.values if fnmatch.fnmatchcase(key, pattern)]]

    def do_ping(self) -> str:
        return Said("PONG")

    def do_xadd(self, key: str, *words: str) -> str:
        stream = self.values.setdefault(key, self.stream(key))
        longest = None
        if words[0].upper() == "MAXLEN":
            words = words[2:] if words[1] == "~" else words[1:]
            longest, words = int(words[0]), words[1:]
        stream.last = max((self.now, 0), (stream.last[0], stream.last[1] + 1))
        stream.entries[stream.last] = list(words[1:])
        while longest is not None and len(stream.entries) > longest:
            del stream.entries[next(iter(stream.entries))]
        return format_id(stream.last)

    def do_xlen(self, key: str) -> int:
        return len(self.stream(key).entries)

    def do_xdel(self, key: str, *ids: str) -> int:
        entries = self.stream(key).entries
        return sum(entries.pop(id_of(each), None) is not None for each in ids)

    def do_xrange(self, key: str, start: str, end: str, *count: str) -> list[Any]:
        stream = self.stream(key)
        first = (0, 0) if start == "-" else id_of(start.lstrip("("))
        if not start.startswith("("):
            first = first[0], first[1] - 1
        return stream.show(stream.after(first, int(count[1]) if count else len(stream.entries)))

    def do_xgroup(self, create: str, key: str, name: str, start: str, *mkstream: str) -> str:
        stream = self.values.setdefault(key, self.stream(key))
        if name in stream.groups:
            raise Wrong("BUSYGROUP Consumer Group name already exists")
        stream.groups[name] = Group(stream.last if start == "$" else id_of(start))
        return Said("OK")

    def do_xreadgroup(self, _: str, name: str, consumer: str, *options: str) -> list[Any] | None:
        count, key = int(options[options.index("COUNT") + 1]), options[-2]
        stream, group = self.group(key, name)
        found = stream.after(group.last, count)
        if not found:
            return None
        group.last = found[-1]
        group.pending |= {entry: Held(consumer, self.now) for entry in found}
        return [[key, stream.show(found)]]

    def do_xautoclaim(
        self, key: str, name: str, consumer: str, idle: str, start: str, _: str, count: str
    ) -> list[Any]:
        stream, group = self.group(key, name)
        gone = [entry for entry in group.pending if entry not in stream.entries]
        for entry in gone:
            del group.pending[entry]
        late = [e for e, held in group.pending.items() if self.now - held.since >= int(idle)]
        for entry in late[: int(count)]:
            group.pending[entry] = Held(consumer, self.now, group.pending[entry].times + 1)
        return ["0-0", stream.show(late[: int(count)]), [format_id(entry) for entry in gone]]

    def do_xpending(self, key: str, name: str, first: str, last: str, count: str) -> list[Any]:
        _, group = self.group(key, name)
        held = group.pending.get(id_of(first))
        return [[first, held.consumer, self.now - held.since, held.times]] if held else []

    def do_xack(self, key: str, name: str, *ids: str) -> int:
        groups = self.stream(key).groups
        if name not in groups:
            return 0
        return sum(groups[name].pending.pop(id_of(each), None) is not None for each in ids)


ASKING = ("get", "exists", "scan", "ping", "xlen", "xrange", "xpending")
"""Read-only commands."""


class Server:
    def __init__(self, journal: Path, remembers: bool) -> None:
        self.data = Data()
        self.changes: dict[str, int] = {}
        """The number of write commands that named each key, for WATCH."""
        if remembers and journal.exists():
            for line in journal.read_text().splitlines():
                self.try_to(*json.loads(line))
        self.journal = journal.open("a")
        self.added = asyncio.Event()

    def try_to(self, now: int, words: list[str]) -> Any:
        try:
            return self.data.do(now, words)
        except Wrong as wrong:
            return wrong

    def carry_out(self, commands: list[list[str]]) -> list[Any]:
        """Execute commands atomically, and sync them before any client sees their effect."""
        now, answers = int(time.time() * 1000), []
        for words in commands:
            answers.append(self.try_to(now, words))
            if words[0].lower() not in ASKING and answers[-1] is not None:
                self.journal.write(json.dumps([now, words]) + "\n")
                for word in words[1:3]:
                    self.changes[word] = self.changes.get(word, 0) + 1
        if self.journal.tell() and any(w[0].lower() not in ASKING for w in commands):
            self.journal.flush()
            os.fsync(self.journal.fileno())
        if any(words[0].lower() == "xadd" for words in commands):
            self.added.set()
            self.added.clear()
        return answers

    async def answer(self, words: list[str]) -> Any:
        """Execute one command. A stream read may block until entries arrive."""
        [answer] = self.carry_out([words])
        if answer is None and "BLOCK" in words:
            patience = int(words[words.index("BLOCK") + 1]) / 1000
            try:
                await asyncio.wait_for(self.added.wait(), patience)
            except TimeoutError:
                return None
            [answer] = self.carry_out([words])
        return answer

    async def serve(self, reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        queued: list[list[str]] | None = None
        watched: dict[str, int] = {}
        try:
            while head := await reader.readline():
                words = [await read_word(reader) for _ in range(int(head[1:]))]
                match words[0].upper():
                    case "CLIENT" | "UNWATCH":
                        answer: Any = Said("OK")
                    case "WATCH":
                        watched |= {key: self.changes.get(key, 0) for key in words[1:]}
                        answer = Said("OK")
                    case "MULTI":
                        queued, answer = [], Said("OK")
                    case "EXEC":
                        same = all(self.changes.get(key, 0) == n for key, n in watched.items())
                        answer = self.carry_out(queued or []) if same else None
                        queued, watched = None, {}
                    case _ if queued is not None:
                        queued.append(words)
                        answer = Said("QUEUED")
                    case _:
                        answer = await self.answer(words)
                writer.write(encode(answer))
                await writer.drain()
        except (ConnectionError, asyncio.IncompleteReadError):
            pass
        finally:
            writer.close()


async def read_word(reader: asyncio.StreamReader) -> str:
    length = int((await reader.readline())[1:])
    return (await reader.readexactly(length + 2))[:-2].decode()


def encode(answer: Any) -> bytes:
    match answer:
        case None:
            return b"*-1\r\n"
        case Wrong():
            return f"-{answer}\r\n".encode()
        case int():
            return f":{answer}\r\n".encode()
        case Said():
            return f"+{answer}\r\n".encode()
        case str():
            raw = answer.encode()
            return b"$%d\r\n%b\r\n" % (len(raw), raw)
    return b"*%d\r\n" % len(answer) + b"".join(encode(each) for each in answer)


async def main(node: Any) -> None:
    """Serve until stopped."""
    redis = Server(Path(node.data, "journal"), node.params["journal"] == "yes")
    server = await asyncio.start_server(redis.serve, node.ip, node.ports["redis"])
    async with server:
        await server.serve_forever()
