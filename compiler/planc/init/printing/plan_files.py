"""The files of a learned plan: its scenarios, the library with its requests, and its checksums."""

import os
import posixpath
from contextlib import suppress
from pathlib import Path

from planc.init.printing.merging.checksums import Checksums
from planc.init.printing.merging.plan_index import PlanIndex
from planc.init.printing.merging.plan_items import NotMerged
from planc.init.printing.merging.topics import checksums_of
from planc.syntax import nodes as n
from planc.syntax.printer import literal


class PlanFiles:
    def __init__(self, root: Path, plan: str) -> None:
        self._root, self.plan, stem = root, plan, plan.removesuffix(".plan")
        self.requests, self.sums = f"{stem}_requests.plan", f"{plan}.sum"
        self.use = f"use {literal(posixpath.basename(self.requests))}"

    def _read(self, path: str) -> str:
        try:
            return (self._root / path).read_bytes().decode()
        except (OSError, UnicodeDecodeError) as error:
            raise NotMerged(f"{path} cannot be read: {error}") from error

    def existing(self) -> dict[str, str]:
        """Raises NotMerged."""
        paths = [self.plan, *[self.requests] * (self.use in self._read(self.plan))]
        return {each: self._read(each) for each in paths}

    def checksums(self) -> Checksums:
        with suppress(NotMerged):
            return Checksums.read(self._read(self.sums))
        return Checksums()

    def fresh(self, text: str, *, is_recorded: bool) -> dict[str, str]:
        """Return the files of a new plan. One from guesses is short, and soon replaced."""
        has_clients = bool(PlanIndex({self.plan: text}).declared(n.Client))
        is_split = is_recorded and has_clients and self.may_write_requests()
        return self.with_sums(text, is_split=is_split)

    def with_sums(self, text: str, *, is_split: bool) -> dict[str, str]:
        texts = self.split(text) if is_split else {self.plan: text}
        return {**texts, self.sums: str(checksums_of(PlanIndex(texts)))}

    def split(self, text: str) -> dict[str, str]:
        """Return a plan without its clients, and the library that has them."""
        index = PlanIndex({self.plan: text})
        plan, clients = index.files[self.plan], index.declared(n.Client)
        plan.children = [each for each in plan.children if each not in clients]
        uses = [each for each in plan.children if isinstance(each.node, n.Use | n.UseStack)]
        uses[-1].mark = f"\n{self.use}"
        body = "".join(map(str, clients)).lstrip()
        return {self.plan: str(plan), self.requests: f'library "The recorded requests"\n\n{body}\n'}

    def may_write_requests(self) -> bool:
        """The library of a deleted plan may be replaced, unless it is edited or still in use."""
        path = self._root / self.requests
        if not os.path.lexists(path):
            return True
        with suppress(NotMerged, OSError):
            items = PlanIndex({self.requests: self._read(self.requests)}).declared()[1:]
            self.checksums().attribute(items)
            plans = (each.read_bytes() for each in path.parent.rglob("*.plan"))
            is_used = any(path.name.encode() in each for each in plans)
            return not is_used and all(each.is_unedited for each in items)
        return False
