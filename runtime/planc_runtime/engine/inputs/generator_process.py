"""Subprocess that generates and shrinks test inputs with Hypothesis.

in   {"seed": 1, "count": 200, "like": SCHEMA}, or "unlike", or "python" and "folders"
out  {"value": ...}      in  held | failed
out  {"done": true}, or {"error": REASON, "help": FIX}
"""

import contextlib
import json
import os
import signal
import socket
import sys
from collections.abc import Callable, Mapping
from pathlib import Path
from typing import Any

from hypothesis import HealthCheck, Phase, Verbosity, given, reject, seed, settings
from hypothesis import strategies as st
from hypothesis.errors import Unsatisfiable
lazy from pydantic_core import PydanticSerializationError, to_jsonable_python

from planc_host.system_calls.forks import fork_quietly
from planc_runtime.engine.inputs.generator_server import SERVE_OPTION
from planc_runtime.engine.inputs.schema_strategies import like, unlike
from planc_runtime.errors import CannotRun, PlancError
from planc_runtime.interfaces.text_conversion import bytes_text
lazy from planc_runtime.clients.user_exception_formatting import describe_exception
lazy from planc_runtime.engine.usercode.loader import load_reference


class TrialFailed(Exception):
    """The scenario's block failed for a value."""


def main() -> None:
    if SERVE_OPTION in sys.argv:
        _fork_for_each_request()
    wanted = json.loads(sys.stdin.readline())
    # Output from user modules must not mix with the protocol.
    answers = os.fdopen(os.dup(sys.stdout.fileno()), "w", encoding="utf-8")
    os.dup2(sys.stderr.fileno(), sys.stdout.fileno())

    def send(line: str) -> None:
        print(line, file=answers, flush=True)

    def holds(value: str) -> bool:
        send(f'{{"value": {value}}}')
        message = sys.stdin.readline().strip()
        if not message:
            os._exit(0)
        return message != "failed"

    try:
        search_values(_strategy(wanted), holds, wanted)
    except Unsatisfiable:
        message = {
            "error": "there is no such value, or it is too hard to find",
            "help": "look for bounds that contradict each other, or generate the values `from "
            "python`",
        }
    except PlancError as error:
        message = {"error": error.message, "help": error.help}
    except Exception as error:
        message = {
            "error": f"{wanted.get('python', 'the schema')} raised {describe_exception(error)}"
        }
    else:
        message = {}
    send(json.dumps(message or {"done": True}))


def _fork_for_each_request() -> None:
    """Return only in a fork, whose standard streams are then those of the request."""
    if sys.platform == "win32":
        raise OSError("Windows cannot fork")
    signal.signal(signal.SIGCHLD, signal.SIG_IGN)
    with socket.socket(fileno=os.dup(0)) as line:
        while streams := socket.recv_fds(line, 1, 3)[1]:
            is_fork = not fork_quietly()
            for number, stream in enumerate(streams):
                if is_fork:
                    os.dup2(stream, number)
                os.close(stream)
            if is_fork:
                return
    os._exit(0)


def _strategy(wanted: dict[str, Any]) -> st.SearchStrategy[Any]:
    if "python" not in wanted:
        return like(wanted["like"]) if "like" in wanted else unlike(wanted["unlike"])
    folders = [Path(folder) for folder in wanted["folders"]]
    found = load_reference(wanted["python"], folders)
    # A strategy may import more while it draws.
    sys.path[:0] = map(str, folders)
    if callable(found):
        found = getattr(found, "model_json_schema", found)()
    if isinstance(found, st.SearchStrategy):
        return found
    if isinstance(found, Mapping | str):
        return like(found)
    raise CannotRun(
        f"{wanted['python']} gives {type(found).__name__}, which describes no values",
        help="name a Hypothesis strategy, a schema, a pydantic model, or a function that "
        "returns a strategy or a schema",
    )


def search_values(
    values: st.SearchStrategy[Any], holds: Callable[[str], bool], wanted: Any
) -> None:
    """Try values until one fails, then shrink it.

    No value is tried twice, because a stateful service may respond differently the second time.
    """
    answers: dict[str, bool] = {}
    failing = False

    def tried(value: Any) -> None:
        nonlocal failing
        text = json.dumps(value, default=_plain)
        if text not in answers:
            answers[text] = holds(text)
        elif not failing:
            reject()
        if not answers[text]:
            failing = True
            raise TrialFailed

    if values.is_empty:
        raise Unsatisfiable
    configure = settings(
        max_examples=wanted["count"],
        phases=[Phase.generate, Phase.shrink],
        suppress_health_check=list(HealthCheck),
        verbosity=Verbosity.quiet,
        report_multiple_bugs=False,
        deadline=None,
        database=None,
    )
    with contextlib.suppress(TrialFailed):
        seed(wanted["seed"])(configure(given(values)(tried)))()


def _plain(value: Any) -> Any:
    """Convert the output of a user's strategy to JSON data, including dates, ids and models."""
    if isinstance(value, bytes | bytearray):
        return bytes_text(bytes(value))
    if isinstance(value, set | frozenset):
        return sorted(value, key=repr)
    try:
        return to_jsonable_python(value, by_alias=True)
    except PydanticSerializationError:
        raise CannotRun(
            f"a value is a {type(value).__name__}, which JSON cannot represent",
            help="let the strategy `map` it to records, lists, strings and numbers",
        ) from None


if __name__ == "__main__":
    main()
