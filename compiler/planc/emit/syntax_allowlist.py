"""Safety check that a generated Python module contains only allowlisted syntax.

A plan is untrusted input. The first defence is that names come from tables and everything else from
the literal printer, so no text of a plan can become code. This allowlist is the second defence:
every module is checked against it before it is written.
"""

import ast
from collections.abc import Iterable, Iterator

from planc.emit.expression_lowering import RENAMED
from planc.vocabulary import FAULTS, FUNCTIONS
from planc.vocabulary.functions import SCHEMA_FILE
from planc_vocabulary.measures import MEASURES

NODES = frozenset(
    {
        ast.Module, ast.Import, ast.alias, ast.Assign, ast.FunctionDef, ast.AsyncFunctionDef,
        ast.Return, ast.AsyncWith, ast.withitem, ast.For, ast.AsyncFor, ast.If, ast.Pass, ast.Await,
        ast.Expr, ast.Call, ast.Attribute, ast.Name, ast.Constant, ast.List, ast.Tuple, ast.Dict,
        ast.Subscript, ast.keyword, ast.arguments, ast.arg, ast.Compare, ast.BinOp, ast.UnaryOp,
        ast.USub, ast.Lambda, ast.Load, ast.Store, ast.Eq, ast.NotEq, ast.Lt, ast.LtE, ast.Gt,
        ast.GtE, ast.Add, ast.Sub, ast.Mult, ast.Div, ast.FloorDiv, ast.Mod,
        ast.GeneratorExp, ast.comprehension,
    }
)  # fmt: skip
"""The allowed types of syntax nodes."""

PLANC = frozenset(
    {
        *FAULTS,
        *(row.function or "measure" for row in MEASURES.values()),
        *(RENAMED.get(name, name) for name in FUNCTIONS if name != SCHEMA_FILE),
        "plan", "service", "binary", "module", "ready", "status", "stop", "plant", "cluster",
        "nodes", "links", "client", "operation", "workload", "ramp", "keys", "unique", "sized",
        "suite", "args",
        "generated", "steps", "amount",
        "container", "image_build", "depends_on", "job", "restart_policy", "version",
        "flow_let", "flow_when", "flow_for", "flow_repeat", "flow_repeat_until",
        "flow_during", "flow_within", "flow_pick", "within", "polls",
        "flow", "flow_call", "flow_expect", "flow_wait", "form_body", "multipart_body",
        "dialogue_step", "subscribers", "pods", "release", "hook",
        "mock", "route", "reply", "forward_to", "clients", "machine", "transition", "schedule",
        "interleaving", "turn", "http", "tcp_open", "log_line", "request",
        "command", "redis", "line", "query", "transaction", "python", "let", "var", "text",
        "peers", "each_argument", "project", "both", "either",
        "negate", "is_in", "contains", "matches", "or_none", "or_else", "if_else", "record",
        "items", "of_items", "collect", "collect_fields", "items_of", "where", "parts",
        "unpacked", "slice_", "method", "address",
        "starts_with", "ends_with", "power", "chain", "set_of", "merged", "formatted", "replaced",
        "infix", "node_field", "written", "spread", "not_in", "chained", "value_if",
        "with_keywords", "as_list", "element",
        "joined", "leaving_out",
        "between", "node", "any_of", "each", "all_of", "zone", "others", "group", "links_of",
        "links_to", "links_between", "heal", "fault", "sequence", "together", "pick", "weight",
        "repeat_every", "repeat", "when", "do_for", "rounds_of",
        "do_call", "do_http", "do_exec", "do_python",
        "do_wait", "do_wait_until", "do_mark", "do_eventually", "do_stays", "do_expect",
        "do_let", "do_set", "do_at", "do_always", "do_never", "do_abort_when", "repeat_until",
        "variable", "block", "invoke", "argument", "choice", "once",
        "history", "no_acknowledged_write_is_lost", "some_acknowledged_write_is_lost",
        "appears", "agrees", "operations_of", "explored", "known_harm", "explored_expect",
        "allow", "allowed_harm", "no_advisory", "declared_job",
        "on_nodes", "watched", "requests_of", "period", "edge",
        "near", "levels_off", "not_slower_than_baseline",
        "no_log_line_matches", "reached", "metrics", "tls", "token",
        "for_good", "on_port", "at_step", "succeeds", "answers", "fails", "times_out",
        "every_illegal_transition_is_refused", "matches_schema", "during_faults",
        "outside_faults", "before_faults", "after_heal", "between_marks", "scenario", "cases",
        "marked_row", "case_value", "in_turns", "cell", "exact_number",
        "compose", "for_values", "library", "inject", "quantity", "sql", "param", "env",
    }
)  # fmt: skip
"""The allowed functions of `planc_runtime.api`."""

SCENARIO = frozenset(
    {
        "run", "over", "do", "call", "http", "exec", "python", "cluster", "wait", "wait_until",
        "mark", "eventually", "stays", "always", "never", "expect", "explore", "play",
        "require_parts",
        "let", "fetch", "each", "when", "times", "find_largest", "generated", "abort_when",
        "explore_together", "steps", "repeat_until", "refresh", "pick",
        "part", "after_scenario", "keep", "within",
    }
)  # fmt: skip
TIMELINE = frozenset({"at", "do", "always", "never"})
CALLABLES = {"planc": PLANC, "s": SCENARIO, "run": TIMELINE}
METHODS = frozenset({"is_", "is_not"})
"""The allowed methods of the result of `planc.history()`."""
ANNOTATIONS = frozenset({"Expr", "Action", "Scenario"})


class ForbiddenSyntax(Exception):
    """A module contains syntax outside the allowlist, which is a bug in the emitter."""


def require_allowed(text: str, bound: Iterable[str] = ()) -> None:
    """Raise an error if the module contains anything that is not on the allowlist."""
    nodes = list(ast.walk(ast.parse(text)))
    annotations = set(map(id, _annotations(nodes)))
    called = {id(node.func) for node in nodes if isinstance(node, ast.Call)}
    known = _bound_names(nodes).union(bound)
    libraries = _library_names(nodes)
    for node in nodes:
        _require(type(node) in NODES, node, f"a {type(node).__name__}")
        match node:
            case ast.alias(name=name, asname=asname):
                _require((name, asname) == ("planc_runtime.api", "planc"), node, f"import {name}")
            case ast.Attribute(value=ast.Name(id=owner), attr=name) if owner in libraries:
                _require(not name.startswith("_"), node, f"the attribute {name} of a library")
            case ast.Call(func=ast.Attribute(value=ast.Name(id=owner))) if owner in libraries:
                pass
            case ast.Call():
                _require_call(node, known)
            case ast.Attribute(attr=name) if id(node) in annotations:
                _require(name in ANNOTATIONS, node, f"the annotation {name}")
            case ast.Attribute(attr=name):
                _require(id(node) in called, node, f"the attribute {name}")
            case ast.Name(id=name, ctx=ast.Load()):
                _require(name in known, node, f"the name {name}")
            case ast.keyword(arg=None):
                _require(False, node, "unpacked keyword arguments")
            case ast.Expr(value=value):
                _require(_is_statement(value), node, "a bare value")


def _require(allowed: bool, node: ast.AST, construct: str) -> None:
    if not allowed:
        raise ForbiddenSyntax(f"{construct} in line {getattr(node, 'lineno', 0)}")


def _require_call(node: ast.Call, known: set[str]) -> None:
    match node.func:
        case ast.Attribute(value=ast.Name(id=owner), attr=name) if owner in CALLABLES:
            _require(name in CALLABLES[owner], node, f"a call of {owner}.{name}")
        case ast.Attribute(value=ast.Call(func=ast.Attribute(attr="history")), attr=name):
            _require(name in METHODS, node, f"a call of .{name}")
        case ast.Name(id=name):
            _require(name in known, node, f"a call of {name}")
        case _:
            _require(False, node, "a call of a computed value")


def _is_statement(value: ast.expr) -> bool:
    """Return whether an expression statement is a call, an awaited call or the docstring."""
    call = value.value if isinstance(value, ast.Await) else value
    return isinstance(call, ast.Call) or (
        isinstance(value, ast.Constant) and isinstance(value.value, str)
    )


def _annotations(nodes: list[ast.AST]) -> Iterator[ast.expr]:
    for node in nodes:
        if isinstance(node, ast.FunctionDef | ast.AsyncFunctionDef) and node.returns is not None:
            yield node.returns
        elif isinstance(node, ast.arg) and node.annotation is not None:
            yield node.annotation


def _library_names(nodes: list[ast.AST]) -> set[str]:
    """Return the names under which the module has loaded libraries."""
    found = set()
    for node in nodes:
        match node:
            case ast.Assign(
                targets=[ast.Name(id=name)],
                value=ast.Call(func=ast.Attribute(value=ast.Name(id="planc"), attr="library")),
            ):
                found.add(name)
    return found


def _bound_names(nodes: list[ast.AST]) -> set[str]:
    """Return every name that the module binds. Builtins are not included."""
    found = {"planc"}
    for node in nodes:
        match node:
            case ast.Name(id=name, ctx=ast.Store()) | ast.arg(arg=name):
                found.add(name)
            case ast.FunctionDef(name=name) | ast.AsyncFunctionDef(name=name):
                found.add(name)
    return {name for name in found if name == "_" or not name.startswith("_")}
