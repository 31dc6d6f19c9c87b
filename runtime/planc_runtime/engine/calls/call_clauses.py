"""The `timeout` and the headers of one `call` or `exec`, which replace those of its client."""

from collections.abc import Callable, Iterator, Mapping
from contextlib import contextmanager
from contextvars import ContextVar
from dataclasses import dataclass, replace

from planc_runtime.clients import spec as clients
from planc_runtime.clients.http.request import HttpRequest
from planc_runtime.engine.nodes.template_rendering import number, render_headers
from planc_runtime.plan.statements.actions import Step
from planc_runtime.plan.values.scope import Scope
from planc_runtime.plan.values.value_range_checks import check_limit
from planc_vocabulary import limits

_Builder = Callable[[clients.Scope], clients.BuiltRequest]


@dataclass(frozen=True, slots=True)
class CallClauses:
    timeout: float | None
    headers: tuple[tuple[str, str], ...]

    def applied_to(self, spec: clients.ClientSpec) -> clients.ClientSpec:
        operations = {name: self._operation(each) for name, each in spec.operations.items()}
        return replace(
            spec,
            timeout=self.timeout or spec.timeout,
            headers=self._replacing(spec.headers),
            operations=operations,
        )

    def _operation(self, operation: clients.OperationSpec) -> clients.OperationSpec:
        if self.timeout is not None:
            operation = replace(operation, timeout=None)
        if not self.headers or operation.build is None:
            return operation
        return replace(operation, build=self._builder(operation.build), template=None)

    def _builder(self, build: _Builder) -> _Builder:
        def with_headers(names: clients.Scope) -> clients.BuiltRequest:
            request = build(names)
            assert isinstance(request, HttpRequest)
            return replace(request, headers=self._replacing(request.headers))

        return with_headers

    def _replacing(self, headers: Mapping[str, str]) -> dict[str, str]:
        replaced = {name.lower() for name, _ in self.headers}
        kept = {name: value for name, value in headers.items() if name.lower() not in replaced}
        return kept | dict(self.headers)


CLAUSES: ContextVar[CallClauses | None] = ContextVar("planc_clauses", default=None)
"""Set while a `call` or an `exec` with a `timeout` or a `header` runs, also for a flow's calls."""


@contextmanager
def with_clauses_of(step: Step, scope: Scope) -> Iterator[None]:
    """Evaluate the clauses of a step, and apply them to the requests inside the block."""
    timeout = step.options.get("timeout")
    if timeout is not None:
        timeout = check_limit(limits.TIME_BOUND, number(timeout, scope))
    headers = render_headers(step.options.get("headers", {}), scope)
    token = CLAUSES.set(CallClauses(timeout, tuple(headers.items())))
    try:
        yield
    finally:
        CLAUSES.reset(token)
