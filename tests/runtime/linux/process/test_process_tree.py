"""Signalling of a process tree that grows during the traversal."""

import signal

import pytest

from planc_runtime.linux.process import process_tree_signals, procfs


@pytest.fixture
def sent(monkeypatch: pytest.MonkeyPatch) -> list[tuple[int, int]]:
    """A tree in which a second process is forked just before the first is signalled."""
    found = [[1], [1, 2], [1, 2]]

    def descendants(root: int) -> list[procfs.Process]:
        pids = found.pop(0) if len(found) > 1 else found[0]
        return [procfs.Process(pid, root, 10 * pid, "T") for pid in pids]

    signals: list[tuple[int, int]] = []
    monkeypatch.setattr(procfs, "descendants", descendants)
    monkeypatch.setattr(procfs, "is_stopped", lambda pid: True)
    monkeypatch.setattr(
        process_tree_signals, "send_group", lambda pid, number: signals.append((pid, number))
    )
    return signals


def test_a_process_forked_during_the_traversal_is_signalled_once(
    sent: list[tuple[int, int]],
) -> None:
    assert process_tree_signals.pause(1.0) == ([1, 2], True)
    assert sent == [(10, signal.SIGSTOP), (20, signal.SIGSTOP)]


def test_a_process_that_does_not_stop_is_not_reported_as_stopped(
    sent: list[tuple[int, int]], monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(procfs, "is_stopped", lambda pid: pid != 2)
    assert process_tree_signals.pause(0.05) == ([1, 2], False)


def test_a_fork_that_ends_between_the_listing_and_the_stop_is_reported(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    tree = {1: procfs.Process(1, 0, 10, "R")}

    def is_stopped(pid: int) -> bool:
        """A process that is inside `fork` stops only after it has added a child to its group."""
        tree[2] = procfs.Process(2, 1, 10, "T")
        return True

    monkeypatch.setattr(procfs, "descendants", lambda root: list(tree.values()))
    monkeypatch.setattr(procfs, "is_stopped", is_stopped)
    monkeypatch.setattr(process_tree_signals, "send_group", lambda group, number: None)

    assert process_tree_signals.pause(60.0) == ([1, 2], True)
