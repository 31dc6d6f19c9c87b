"""The tests that run on macOS and Windows, real or emulated. The others are not collected there."""

from pathlib import Path

from planc_host.platform_support import LINUX, MACOS, WINDOWS, host_system

_TESTS = Path(__file__).resolve().parents[1]
_EVERYWHERE = (
    *(f"compiler/{each}" for each in ("analysis", "config", "diagnostics", "emit", "golden")),
    *(f"compiler/{each}" for each in ("lint", "model", "pipeline", "project", "source", "syntax")),
    *("compiler/vocabulary", "acceptance/platforms"),
    *("tools/diff", "tools/format", "tools/lsp", "tools/show"),
    *("runtime/checkers", "runtime/history", "runtime/plan", "runtime/results"),
)
_FOLDERS = {
    WINDOWS: _EVERYWHERE,
    MACOS: (
        *_EVERYWHERE,
        *("commands/cli", "commands/hunt", "commands/mutate"),
        *("execution/gates", "execution/impact", "execution/runner"),
        *("runtime/external", "runtime/mutate", "runtime/races"),
        *("runtime/backends/sim", "runtime/clients", "runtime/engine", "runtime/faults"),
        *("runtime/pytest_plugin", "runtime/report", "runtime/workloads"),
    ),
}
_LINUX_FILES = ("test_epoll_transport.py", "test_node_commands.py", "test_network_isolation.py")
_NEED_LINUX = (
    # The programs of these tests use calls that only Linux has.
    "test_blocking_sockets.py::test_calls_and_polls_answer_as_on_linux",
    "test_blocking_sockets.py::test_patched_functions_can_be_stored",
    "-epoll]",
    "[through descriptors]",
    "syncfs",
    "[O_TMPFILE]",
    "test_nodes.py::test_many_kills_leave_no_descriptors_behind",
    "test_precise_timer.py::test_it_fires_at_each_time_and_not_before[True]",
    # Elsewhere, scenarios on `local` have no network of their own, and so always run alone.
    "test_neighbours.py::test_what_a_declaration_tells",
    "test_neighbours.py::test_no_run_overtakes_an_evicted_one",
    # macOS reports only the peak of the memory, which earlier tests have raised.
    "test_linearizable.py::test_time_and_memory_can_be_bounded[budget1]",
)
"""Parts of the ids of single tests in the portable folders."""


def needs_linux(test: str) -> bool:
    return any(part in test for part in _NEED_LINUX)


def is_left_out(path: Path) -> bool:
    """Return whether this system leaves a file or folder of tests/ out."""
    if host_system() == LINUX or not path.is_relative_to(_TESTS):
        return False
    if path.name in _LINUX_FILES:
        return True
    folders = [_TESTS / each for each in _FOLDERS[host_system()]]
    return not any(path.is_relative_to(each) or each.is_relative_to(path) for each in folders)
