"""The console of a held cluster, which prints its URLs and logs and runs the lines of the user."""

import itertools
import re
from collections.abc import Iterable
from functools import partial
from pathlib import Path
from urllib.parse import urlsplit

from planc.cli.console import print_line
from planc.execution.runner.executor import Executor
from planc.execution.runner.report_dir import display_path
from planc.live.held_cluster import HeldCluster
from planc.live.holder import Holder
from planc.live.input_lines import InputLines
from planc.live.statement_compiler import CompileError, PlanSnapshot
from planc_formats.compose.ports import WELL_KNOWN_NAMES
from planc_runtime.remote.tunnel import HeldNode

_EXIT = "exit"
_EARLIER_LINES = 10
_CONTROL = re.compile(r"\x1b\[[0-?]*[ -/]*[@-~]|[\x00-\x08\x0b-\x1f\x7f-\x9f]")


class ClusterConsole:
    def __init__(self) -> None:
        self._input = InputLines(self._on_end_of_input)
        self._is_reading = False
        self._shown: list[HeldNode] = []
        self._had_problems = False

    @property
    def has_failed(self) -> bool:
        """Whether a script met a problem. A person has seen it, and has gone on."""
        return self._had_problems and not self._input.is_terminal

    def attend_failure(self, root: Path, cluster: HeldCluster) -> None:
        scenario = cluster.scenario
        _print(f"failed: {scenario['text']}\n{scenario['because']}")
        try:
            snapshot = PlanSnapshot(root, scenario["source"])
            cluster.compiler = snapshot.continuing(scenario["function"])
        except CompileError as error:
            _print(f"{error}\nthe plan was edited during the run, so its cluster is not held")
            return
        _print(f"its cluster is held, with the faults healed; `{_EXIT}` continues the run")
        self.attend(cluster)

    def attend(self, cluster: HeldCluster) -> None:
        if not self._is_reading:
            self._is_reading = True
            self._input.start()
        for node in cluster.nodes:
            earlier = "".join(text for host, text in cluster.logs if host == node["host"])
            _print_log(cluster, node, earlier.splitlines()[-_EARLIER_LINES:])
        cluster.logs.clear()
        self._shown = []
        cluster.on_news = partial(self._show_news, cluster)
        cluster.on_news()
        if authority := cluster.write_authority():
            _print(f"to use TLS, trust this authority: curl --cacert {display_path(authority)} URL")
        example = f"crash {cluster.label(cluster.nodes[0])}"
        _print(f"type a statement, such as `{example}` or `heal`; Ctrl-C stops the nodes")
        numbers = itertools.count()
        while (text := self._next_statement(cluster)) != _EXIT:
            if text and not self._report(cluster.execute(next(numbers), text)):
                _print(f"ok: {text}")
        self._report(cluster.check(()))

    def _on_end_of_input(self) -> None:
        # A service manager or `nohup` gives the command an empty input, and expects it to stay.
        if self._input.is_terminal:
            self._input.lines.put(_EXIT)

    def _next_statement(self, cluster: HeldCluster) -> str:
        """Read a line, or the lines of a block."""
        lines: list[str] = []
        while (line := self._input.next(cluster).strip()) != _EXIT:
            lines.append(line)
            if sum(each.endswith("{") - each.startswith("}") for each in lines) <= 0:
                return "\n".join(lines)
        self._report([f"error: the block `{each}` was never closed" for each in lines[:1]])
        return _EXIT

    def _report(self, problems: list[str]) -> bool:
        for each in problems:
            self._had_problems = True
            _print(each)
        return bool(problems)

    def _show_news(self, cluster: HeldCluster) -> None:
        for node in cluster.nodes:
            is_starting = node["is_up"] and node["pid"] is None
            if node not in self._shown and not is_starting:
                _print(_row(cluster, node))
        self._shown = cluster.nodes
        for host, text in cluster.logs:
            _print_log(cluster, cluster.on_host(host), text.splitlines())
        for text, cause in cluster.exits:
            self._had_problems |= not cause
            _print(f"{text} ({cause})" if cause else text)
        for text in cluster.warnings:
            _print(f"warning: {text}")
        cluster.logs.clear()
        cluster.exits.clear()
        cluster.warnings.clear()


def _row(cluster: HeldCluster, node: HeldNode) -> str:
    ports = node["ports"]
    urls = (_address(cluster, node, port) + f" ({port})" * (len(ports) > 1) for port in ports)
    state = f"pid {node['pid']}" if node["is_up"] else "down"
    return "  ".join([_label(cluster, node), *urls, state, display_path(cluster.log_of(node))])


def _address(cluster: HeldCluster, node: HeldNode, port: str) -> str:
    """Return a URL, or only the host and the port for the usual port of a database."""
    url, protocol = cluster.url(node, port), WELL_KNOWN_NAMES.get(node["ports"][port], "http")
    return url if protocol in ("http", "https", "etcd") else urlsplit(url).netloc


def _label(cluster: HeldCluster, node: HeldNode) -> str:
    return cluster.label(node).ljust(max(len(cluster.label(each)) for each in cluster.nodes))


def _print_log(cluster: HeldCluster, node: HeldNode, lines: Iterable[str]) -> None:
    label = _label(cluster, node)
    if text := "\n".join(f"{label} | {line}" for line in lines):
        _print(text)


def _print(text: str) -> None:
    """A log must not control the terminal."""
    print_line(_CONTROL.sub("", text))


def holding_executor(executor: Executor, root: Path) -> Holder:
    """Return the executor of `planc run --hold`, which opens a console after a failure."""
    return Holder(executor, partial(ClusterConsole().attend_failure, root))
