"""Binding of a dialogue's expressions to the plain functions that a WebSocket client runs."""

from collections.abc import Callable
from typing import Any

from planc_runtime.clients import spec as clients
from planc_runtime.clients.spec import DialogueSpec, Send, Wait
from planc_runtime.engine.nodes.template_rendering import plain, render_template
from planc_runtime.errors import CannotRun
from planc_runtime.interfaces.exact_json import json_text
from planc_runtime.plan.declarations.dialogues import DialogueStep
from planc_runtime.plan.declarations.entities import Operation
from planc_runtime.plan.declarations.requests import NOTHING
from planc_runtime.plan.expressions.compiled_expr import compile_expr
from planc_runtime.plan.expressions.expr import Expr, Var, describe, subexpressions
from planc_runtime.plan.values.scope import Scope


def bound_dialogue(operation: Operation, scope: Scope) -> DialogueSpec:
    steps = tuple(_step(each, scope) for each in operation.dialogue)
    used = _names([[e.json, e.body, e.when, e.until] for e in operation.dialogue])
    return DialogueSpec(steps, tuple(each for each in operation.parameters if each in used))


def _names(value: Any) -> set[str]:
    if isinstance(value, Expr):
        return {part.name for part in subexpressions(value) if isinstance(part, Var)}
    parts = value.values() if isinstance(value, dict) else value
    return set().union(*map(_names, parts)) if isinstance(value, dict | list | tuple) else set()


def _step(step: DialogueStep, scope: Scope) -> Send | Wait:
    if step.until is not None:
        return Wait(compile_expr(step.until, scope.view)[0], describe(step.until))
    when = None if step.when is None else compile_expr(step.when, scope.view)[0]
    return Send(_message(step, scope), when, step.every)


def _message(step: DialogueStep, scope: Scope) -> Callable[[clients.Scope], str]:
    def message(names: clients.Scope) -> str:
        inner = Scope(names, scope.view)
        try:
            if step.json is NOTHING:
                return render_template(step.body, inner)
            return json_text(plain(step.json, inner))
        except (LookupError, TypeError, ValueError, ArithmeticError) as problem:
            # Without this message the server would drop the client, which would look like a loss.
            error = CannotRun(
                f"a message of the dialogue cannot be built: {problem}",
                help="use only fields that the received message has, or add `or none`",
            )
            error.location = step.location
            raise error from None

    return message
