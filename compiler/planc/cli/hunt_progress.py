"""How a hunt goes: one line that changes on a terminal, one now and then elsewhere."""

from __future__ import annotations

import os
import sys
import time
from pathlib import Path

from planc.cli.console import colored
from planc.hunt.findings import Found
from planc.hunt.search import Score

_EVERY = 60.0
"""Seconds between two lines of a log."""
_MOVES = 0.5


class Display:
    def __init__(self) -> None:
        self._moving = sys.stdout.isatty() and colored(sys.stdout) and not os.environ.get("CI")
        self._next = time.monotonic() + (0.0 if self._moving else _EVERY)

    def tick(self, score: Score) -> None:
        if (now := time.monotonic()) >= self._next:
            self._next = now + (_MOVES if self._moving else _EVERY)
            if self._moving:
                print(f"\r\x1b[K{line(score)}", end="", flush=True)
            else:
                print(line(score), flush=True)

    def tell(self, found: Found, page: Path | None) -> None:
        self.clear()
        print(f"found {found.path}: `{found.broken.text}` does not hold", flush=True)
        if page is not None:
            print(f"  report: {os.path.relpath(page)}", flush=True)

    def clear(self) -> None:
        if self._moving:
            print("\r\x1b[K", end="", flush=True)


def line(score: Score) -> str:
    minutes = max(time.monotonic() - score.began, 1.0) / 60
    simulated = score.simulated
    lived = f"{simulated / 3600:.1f} h" if simulated >= 3600 else f"{simulated / 60:.1f} min"
    finds = f"{len(score.finds)} find{'' if len(score.finds) == 1 else 's'}"
    finds += f", {len(score.in_hand)} in hand" if score.in_hand else ""
    new = sum(each > time.monotonic() - 60 for each in score.news.copy())
    return (
        f"{score.runs} runs, {lived} simulated, {score.runs / minutes:.0f} runs a minute, "
        f"{new} new states in the last, {finds}"
    )
