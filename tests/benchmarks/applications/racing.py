"""What the reproducers share: two plain requests in series, and then at the same time."""

import time
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from functools import partial

Request = Callable[[], object]
Send = Callable[[Request, Request], bool]
"""Sends both requests, and returns whether each got a status below 400."""

_ATTEMPTS = 300
_HEAD_STARTS = (0, 0.003, -0.003, 0.01, -0.01, 0.03, -0.03, 0.1, -0.1)
"""In seconds. Two different requests need different times to reach their record."""


def confirm(does_harm: Callable[[Send], bool]) -> None:
    """Print whether an attempt on new records does a harm that neither serial order does."""
    assert not does_harm(lambda a, b: all([_works(a), _works(b)])), "it needs no overlap"
    assert not does_harm(lambda a, b: all([_works(b), _works(a)])), "it needs no overlap"
    for attempt in range(_ATTEMPTS):
        if does_harm(partial(_overlap, _HEAD_STARTS[attempt % len(_HEAD_STARTS)])):
            print(f"{does_harm.__name__}: confirmed in attempt {attempt + 1}")
            return
    print(f"{does_harm.__name__}: not seen in {_ATTEMPTS} attempts")


def _overlap(head_start: float, first: Request, second: Request) -> bool:
    with ThreadPoolExecutor() as pool:
        return all(list(pool.map(_works, (first, second), (-head_start, head_start))))


def _works(request: Request, delay: float = 0) -> bool:
    time.sleep(max(delay, 0))
    try:
        request()
    except RuntimeError:  # A `Visitor` raises it for a status of 400 or more.
        return False
    return True
