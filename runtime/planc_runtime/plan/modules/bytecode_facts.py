"""Adapter that derives the facts of a scenario from its bytecode, if its module states none.

Such a module is hand-written or ejected. A fact comes from a call of the API and its arguments,
so the names of workloads and the texts of marks have no influence.
"""

import dis
import sys
from collections.abc import Callable, Iterator, Sequence
from contextlib import suppress
from functools import lru_cache
from types import CodeType, FunctionType
from typing import Any

from planc_runtime.plan.declarations.entities import Client, StateMachine, Workload
from planc_runtime.plan.declarations.flows import Flow, FlowExpect
from planc_runtime.plan.modules.bytecode_terms import Form, Term, terms_in
from planc_runtime.plan.modules.library_loader import is_library_name
from planc_vocabulary.faults import FAULTS
from planc_vocabulary.measures import MEASURES, MEASURES_BY_LABEL
from planc_vocabulary.scenario_facts import (
    COMPUTED_LIMIT,
    DELIVERY_LATENCY,
    LATENCY_FIELD,
    LOOKING_BACK,
    Facts,
    Feature,
)
lazy from planc_vocabulary.units import parse_quantity

# A name with a leading dot is a method. Any other is a function of the API.
_EXPECTATIONS = frozenset(
    {".expect", ".eventually", ".stays", ".always", ".never"}
    | {"do_expect", "do_eventually", "do_stays", "do_always", "do_never"}
)
_STEPS = frozenset(
    {".call", ".http", ".exec", ".python", ".explore", ".play"}
    | {"do_call", "do_http", "do_exec", "do_python"}
)
_OUTCOMES = frozenset({"succeeds", "answers", "fails", "times_out"})
_CONNECTIVES = frozenset({"both", "either", "negate"})
_MEASURES = {row.function: name for name, row in MEASURES.items() if row.function}
_FEATURES = dict.fromkeys((*_EXPECTATIONS, ".explore", ".play"), Feature.EXPECTATION) | {
    "no_acknowledged_write_is_lost": Feature.DURABILITY,
    "some_acknowledged_write_is_lost": Feature.DURABILITY,
    "appears": Feature.APPEARS,
    "agrees": Feature.AGREES,
    ".find_largest": Feature.FIND_LARGEST,
    ".cluster": Feature.OWN_CLUSTER,
    "history": Feature.HISTORY,
    "python": Feature.PYTHON,
    ".python": Feature.PYTHON,
    "do_python": Feature.PYTHON,
    "watched": Feature.WATCHED_MEASURE,
    "on_port": Feature.ON_PORT,
    "at_step": Feature.AT_STEP,
    "status_of": Feature.STATUS,
    **dict.fromkeys(LOOKING_BACK, Feature.CHANGED),
}
_FIELDS = {LATENCY_FIELD: Feature.STEP_LATENCY, "status": Feature.STATUS}


def facts_of(body: Callable[..., Any]) -> Facts:
    """Return the facts of a body, and of the functions of its module and libraries that it uses."""
    terms = list(_terms(body, set()))
    called = {_callee(each) for each in terms} | {_api_name(each) for each in terms}
    workloads = _workloads(terms)
    features = {_FEATURES[name] for name in called & _FEATURES.keys()}
    if ".explore_together" in called:
        features |= {Feature.EXPECTATION, Feature.OVERLAPS}
    if _has_check(terms) or any(map(_has_flow_check, workloads)):
        features.add(Feature.CHECK)
    features |= {_FIELDS[name] for name in _FIELDS.keys() & map(_field_of, terms)}
    return Facts(
        frozenset(features),
        properties=_first_arguments(terms, ".is_", ".is_not"),
        measures=frozenset(filter(None, map(_measure, terms))),
        faults=frozenset(FAULTS).intersection(called | _first_arguments(terms, "inject")),
        workloads=frozenset(each.name for each in workloads),
        delivery_limit=_delivery_limit(terms),
    )


def own_clusters(body: Callable[..., Any]) -> frozenset[str]:
    """Return the names of the clusters that a body declares."""
    return _first_arguments(list(_terms(body, set())), ".cluster")


def user_code_of(body: Callable[..., Any]) -> list[str | Client]:
    """Return the Python functions and clients that a body uses."""
    terms = list(_terms(body, set()))
    functions = sorted(_first_arguments(terms, "python", ".python", "do_python"))
    values = [each.value for each in terms]
    used = (e.client if isinstance(e, Workload | StateMachine) else e for e in values)
    return [*functions, *(e for e in used if isinstance(e, Client) and e.python is not None)]


def _terms(function: Callable[..., Any], seen: set[object]) -> Iterator[Term]:
    seen.add(function)
    names = dict(function.__globals__)
    for name, cell in zip(function.__code__.co_freevars, function.__closure__ or (), strict=True):
        with suppress(ValueError):  # The variable is not assigned yet.
            names[name] = cell.cell_contents
    for code in _codes(function.__code__, {}, set()):
        for term in terms_in(code, names):
            yield term
            used = term.value
            if isinstance(used, FunctionType) and used not in seen:
                is_own = used.__globals__ is function.__globals__
                if is_own or is_library_name(used.__module__ or ""):
                    yield from _terms(used, seen)


def _api_name(term: Term) -> str:
    """Return the name of the API function that a term refers to, or ""."""
    value = term.value
    is_api = isinstance(value, FunctionType) and str(value.__module__).startswith("planc_runtime.")
    return (term.name or value.__name__) if is_api else ""


def _callee(term: Term) -> str:
    if term.form is not Form.CALL:
        return ""
    function = term.parts[0]
    return f".{function.name}" if function.form is Form.ATTRIBUTE else _api_name(function)


def _first_arguments(terms: Sequence[Term], *callees: str) -> frozenset[str]:
    given = (part.value for each in terms if _callee(each) in callees for part in each.parts[1:2])
    return frozenset(each for each in given if isinstance(each, str))


def _measure(term: Term) -> str:
    for label in _first_arguments([term], "measure") & MEASURES_BY_LABEL.keys():
        return MEASURES_BY_LABEL[label].name
    return _MEASURES.get(_callee(term), "")


def _field_of(term: Term) -> str:
    """Return the name of the field that a term reads, or ""."""
    key = term.parts[1].value if term.form is Form.OTHER and len(term.parts) == 2 else None
    return key if isinstance(key, str) else ""


def _has_check(terms: Sequence[Term]) -> bool:
    conditions = {part for each in terms if _callee(each) in _OUTCOMES for part in each.parts}
    return any(
        each.form is Form.RAISE
        or (_callee(each) in _STEPS and each not in conditions)
        or (_callee(each) in _EXPECTATIONS and not all(map(_is_on_measures, each.parts[1:2])))
        for each in terms
    )


def _is_on_measures(condition: Term) -> bool:
    if _callee(condition) in _CONNECTIVES:
        return all(map(_is_on_measures, condition.parts[1:]))
    return any(map(_measure, condition.walk()))


def _has_flow_check(workload: Workload) -> bool:
    return any(
        isinstance(step, FlowExpect)
        for operation in workload.sent.values()
        if isinstance(operation.action, Flow)
        for step in operation.action.steps
    )


def _workloads(terms: Sequence[Term]) -> list[Workload]:
    runs = [each.parts[1:] for each in terms if _callee(each) == ".run"]
    # A variable may hold any workload that the body mentions.
    is_direct = all(each and isinstance(each[0].value, Workload) for each in runs)
    candidates = [*each for each in runs] if is_direct else terms
    return [each.value for each in candidates if isinstance(each.value, Workload)]


def _delivery_limit(terms: Sequence[Term]) -> float:
    limits = {each: COMPUTED_LIMIT for each in terms if _measure(each) == DELIVERY_LATENCY}
    for each in terms:
        match each:
            case Term(Form.COMPARISON, (measure, bound)) if measure in limits:
                if (limit := _amount(bound)) is not None:
                    limits[measure] = limit
    return max(limits.values(), default=0.0)


def _amount(term: Term) -> float | None:
    """Return the value of a number, or of a quantity that is written with its unit."""
    for written in _first_arguments([term], "quantity"):
        return parse_quantity(written)
    return term.value if isinstance(term.value, int | float) else None


def result_is_assigned(depth: int) -> bool:
    """Return whether the caller (`depth` frames up) assigns the result that it awaits.

    `reply = await s.call(...)` inspects the outcome itself, whereas `await s.call(...)` requires
    success. The bytecode distinguishes them even if the source has since changed or been deleted.
    """
    frame = sys._getframe(depth)
    return _is_assigned(frame.f_code, frame.f_lasti)


@lru_cache(maxsize=1024)
def _is_assigned(code: CodeType, after: int) -> bool:
    for instruction in dis.get_instructions(code):
        if instruction.offset > after:
            if instruction.opname == "POP_TOP":
                return False
            if instruction.opname.startswith("STORE_"):
                return True
    return False


def _codes(code: CodeType, names: dict[str, Any], seen: set[CodeType]) -> Iterator[CodeType]:
    """Yield a function's code object, its nested ones, and those of the named faults it uses."""
    if code in seen:
        return
    seen.add(code)
    yield code
    for inner in code.co_consts:
        if isinstance(inner, CodeType):
            yield from _codes(inner, names, seen)
    for name in code.co_names:
        used = names.get(name)
        if isinstance(used, FunctionType) and used.__globals__ is names:
            yield from _codes(used.__code__, names, seen)
