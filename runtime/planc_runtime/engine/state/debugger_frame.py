"""The frame in which `--pdb` stops, where the names of a plan have plain Python values."""

import sys
from contextlib import suppress
from types import FrameType

from planc_runtime.plan.expressions.expr import NamedValue
from planc_runtime.plan.values.scope import Scope


def with_plain_values(frame: FrameType) -> FrameType:
    """Return a new frame at the same line, whose variables are values in place of expressions.

    `len(orders)` fails for an expression. The real frame must keep its expressions, because the
    scenario goes on after the debugger.
    """
    names = {name: _plain(value) for name, value in frame.f_locals.items()}
    made: list[FrameType] = []
    source = "\n" * (frame.f_lineno - 1) + "_planc_stop()"
    code = compile(source, frame.f_code.co_filename, "exec").replace(co_name=frame.f_code.co_name)
    stop = {"_planc_stop": lambda: made.append(sys._getframe(1))}
    exec(code, frame.f_globals | stop, names)
    return made[0]


def _plain(value: object) -> object:
    if isinstance(value, NamedValue):
        # A failed call has no value, and a choice of nodes needs the cluster.
        with suppress(Exception):
            return value.value(Scope())
    return value
