"""Helpers for task groups that raise their first error instead of an exception group."""

import asyncio
from typing import Any


async def run_concurrently(work: Any) -> None:
    """Run coroutines concurrently. Raises the first error rather than an exception group."""
    try:
        async with asyncio.TaskGroup() as group:
            for part in work:
                group.create_task(part)
    except BaseExceptionGroup as errors:
        raise first_error(errors) from None


def first_error(errors: BaseExceptionGroup[BaseException]) -> BaseException:
    """Return the first exception of a group that is not itself a group."""
    for error in errors.exceptions:
        if isinstance(error, BaseExceptionGroup):
            return first_error(error)
        return error
    return errors
