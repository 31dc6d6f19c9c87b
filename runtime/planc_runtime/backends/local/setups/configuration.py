"""The configuration of one `setup` command: all that decides its result, but the files it reads."""

import hashlib
import json
import os
import re
from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from pathlib import Path

from planc_runtime.interfaces.node import Launch
from planc_runtime.interfaces.setups import Reuse, SetupStep

_FORMAT = 2
_OF_THE_CALLER = frozenset({"_", "OLDPWD", "SHLVL"})
"""Variables in which a shell notes how it has started planc."""
_OF_THE_RUN = frozenset(
    {"PLANC_FILES", "PLANC_NODE_TMPDIR", "PLANC_TERMINAL", "PLANC_BUDGET", "PLANC_STACKS"}
)
_NODE = "PLANC_NODE"


@dataclass(frozen=True, slots=True)
class Configuration:
    step: SetupStep
    argv: Sequence[str]
    env: Mapping[str, str]
    launch: Launch
    scenario: Path
    """The scenario's directory."""
    hosts: str
    """The content of the node's /etc/hosts, if that is not the host's."""
    root: Path = Path("/")
    """The path through which this process reads the files that the command sees."""

    @property
    def data(self) -> Path:
        return self.launch.info.data

    @property
    def is_asked_for(self) -> bool:
        return self.step.reuse is Reuse.ONCE

    @property
    def seed(self) -> int | None:
        """The node's seed, if the command can read it."""
        return self.launch.info.seed if _NODE in self.env else None

    @property
    def run_values(self) -> dict[str, str]:
        """The texts that differ in the next run and must be in no result, with descriptions."""
        places = (self.data.parent, self.scenario.absolute(), self.scenario.resolve())
        found = dict.fromkeys(map(str, places), "the path of this run's directory")
        if self._has_random_address:
            found[f"{self.launch.info.address.rpartition('.')[0]}."] = "an address of this run"
        return found

    @property
    def places(self) -> dict[str, str]:
        """The folders that the key leaves out. They matter only to a command that uses them."""
        found = {"project": str(self.step.project), "temporary": self.env.get("TMPDIR", "")}
        return {name: path for name, path in found.items() if path.strip("/")}

    @property
    def context(self) -> dict[str, str]:
        """The values of which a record may require some."""
        return {**self.places, "hosts": hashlib.sha256(self.hosts.encode()).hexdigest()}

    def key(self, before: str) -> str:
        """Return the key of the command in a directory with the digest `before`.

        It names the node, so that no two nodes of a scenario share a random identity. A planted
        bug reaches a command only through its arguments and its environment.
        """
        info = self.launch.info
        env = {
            name: text
            for name, text in self.env.items()
            if name not in _OF_THE_CALLER | _OF_THE_RUN
        }
        if _NODE in env:
            env[_NODE] = json.dumps({**json.loads(env[_NODE]), "seed": None})
        texts = [*self.argv, str(self.launch.cwd), *(f"{name}={env[name]}" for name in sorted(env))]
        facts = (
            (_FORMAT, self.step.reuse.value, before, len(self.argv), self._portable(texts)),
            (self.launch.service, info.cluster, info.name),
            "" if self._has_random_address else info.address,
            "" if self.is_asked_for else str(self.step.project),
            (os.geteuid(), os.getegid(), sorted(os.getgroups()), _umask(), tuple(os.uname())),
        )
        return hashlib.sha256(ascii(facts).encode()).hexdigest()

    @property
    def _has_random_address(self) -> bool:
        return self.launch.info.address.startswith("127.")

    def _portable(self, texts: Sequence[str]) -> list[str]:
        names = {path: name for name, path in self.places.items()} | {str(self.data): "data"}
        paths = "|".join(map(re.escape, sorted(names, key=len, reverse=True)))
        pattern = re.compile(rf"(?:{paths})(?![\w.-])")
        return [pattern.sub(lambda found: f"\0{names[found[0]]}", text) for text in texts]


def _umask() -> list[str]:
    # `os.umask` would change it for the other threads.
    status = Path("/proc/self/status").read_text(encoding="utf-8", errors="replace")
    return re.findall(r"^Umask:\s*(\d+)", status, re.MULTILINE)
