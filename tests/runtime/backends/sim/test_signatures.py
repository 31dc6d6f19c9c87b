"""The simulator accepts every argument that this Python's asyncio and standard library accept.

A parameter that a new release of Python adds makes it fail.
"""

import asyncio
import inspect
from asyncio import selector_events
from collections.abc import Iterator
from functools import partial
from inspect import Parameter
from typing import Any

import pytest

from planc_runtime.backends.sim.networking.tcp_transport import StreamTransport
from planc_runtime.backends.sim.networking.udp_transport import DatagramTransport
from planc_runtime.backends.sim.patches.patcher import Patches
from planc_runtime.backends.sim.scheduling.event_loop import SimLoop
from planc_runtime.backends.sim.stdlib_patching import install


def rejected_calls(name: str, real: Any, simulated: Any) -> Iterator[str]:
    """Try the calls with the fewest arguments, the most positional ones and the most keywords."""
    try:
        parameters = [p for p in inspect.signature(real).parameters.values() if p.name[0] != "_"]
        signature = inspect.signature(simulated, follow_wrapped=False)
    except TypeError, ValueError:
        return  # Some functions in C do not declare their parameters.
    fixed = [p for p in parameters if p.kind is Parameter.POSITIONAL_ONLY or p.name == "self"]
    either = [p for p in parameters if p.kind is Parameter.POSITIONAL_OR_KEYWORD and p not in fixed]
    named = [p for p in parameters if p.kind is Parameter.KEYWORD_ONLY]
    calls = [
        [[p for p in each if p.default is Parameter.empty] for each in (fixed + either, named)],
        [fixed + either, named],
        [fixed, either + named],
    ]
    if name.endswith(".__getitem__"):
        calls.pop()  # An index has no keyword.
    for positional, keywords in calls:
        try:
            signature.bind(*positional, **{p.name: p for p in keywords})
        except TypeError as error:
            yield f"{name}{inspect.signature(real)}: {error}"
            return


@pytest.mark.parametrize(
    ("real", "simulated"),
    [
        (asyncio.SelectorEventLoop, SimLoop),
        (vars(selector_events)["_SelectorSocketTransport"], StreamTransport),
        (vars(selector_events)["_SelectorDatagramTransport"], DatagramTransport),
    ],
)
def test_the_methods_of_asyncio(real: type, simulated: type) -> None:
    found = [
        problem
        for name, method in inspect.getmembers(real, inspect.isfunction)
        if not name.startswith("__") and hasattr(simulated, name)
        if getattr(simulated, name).__module__.startswith("planc_runtime")
        for problem in rejected_calls(name, method, getattr(simulated, name))
    ]

    assert not found, "\n".join(found)


def in_a_node(replacement: Any) -> Any:
    """Return the function that gets a node's arguments, which `per_process` hides."""
    function = getattr(replacement, "__func__", replacement)
    inner = inspect.getclosurevars(function).nonlocals if inspect.isfunction(function) else {}
    if "simulated" in inner and function.__code__.co_qualname.startswith("per_process."):
        return partial(inner["simulated"], "the process")
    return partial(function, "the class") if isinstance(replacement, classmethod) else function


def test_the_replaced_functions(monkeypatch: pytest.MonkeyPatch) -> None:
    replaced = []

    def recording(patch: Any) -> Any:
        def record(self: Patches, holder: Any, name: str, value: Any) -> None:
            replaced.append((f"{holder.__name__}.{name}", getattr(holder, name, None), value))
            patch(self, holder, name, value)

        return record

    for method in ("set", "add"):
        monkeypatch.setattr(Patches, method, recording(getattr(Patches, method)))
    with install():
        pass
    found = [e for name, real, new in replaced for e in rejected_calls(name, real, in_a_node(new))]

    assert len(replaced) > 100
    assert not found, "\n".join(found)
