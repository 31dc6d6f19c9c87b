"""The parts of a service's status probe that are the same for every poll.

A node is polled up to twenty times a second. The shortcuts here handle only the usual case, and
return `UNUSUAL` for anything else. The general code then gives the value or a precise error.
"""

from typing import Any

from planc_runtime.clients.http.body import fields_of
from planc_runtime.clients.http.parser import HttpResponse
from planc_runtime.clients.http.request import HttpRequest
from planc_runtime.engine.nodes.http_request_builder import build_request
from planc_runtime.plan.declarations.entities import Service
from planc_runtime.plan.declarations.requests import Http
from planc_runtime.plan.expressions.compiled_expr import compile_unguarded
from planc_runtime.plan.expressions.expr import Var, value_of
from planc_runtime.plan.values.evaluation_errors import Missing
from planc_runtime.plan.values.scope import Scope
lazy from planc_runtime.plan.expressions.free_names import free_names

UNUSUAL: Any = sentinel("UNUSUAL")
_JSON = frozenset({"json"})


class PreparedStatus:
    def __init__(self, service: Service) -> None:
        assert service.status is not None
        self.request = _constant_request(service.status.request)
        """The HTTP request, if it is the same for every node and poll."""
        returns = service.status.returns
        self._is_whole_body = returns is None or (type(returns) is Var and returns.name == "json")
        self._reads_only_json = self._is_whole_body or free_names(returns) == _JSON
        self._returns = returns
        self._roles = [(role, compile_unguarded(holds)) for role, holds in service.roles.items()]
        implied = "leader" in service.roles and "follower" not in service.roles
        self.default_role = "follower" if implied else None
        """The role of a node for which no condition holds."""

    def status_of(self, response: HttpResponse) -> Any:
        """Return the status in a successful response with a JSON object."""
        if not self._reads_only_json or response.status >= 400:
            return UNUSUAL
        fields = fields_of(response, _JSON)
        if type(fields["json"]) is not dict:
            return UNUSUAL
        if self._is_whole_body:
            return fields["json"]
        try:
            status = value_of(self._returns, Scope(fields))
        except Missing:
            return UNUSUAL
        return status

    def role_of(self, status: Any) -> Any:
        """Return the first role whose condition holds, if the conditions read only the status."""
        names = {"status": status}
        try:
            for role, holds in self._roles:
                if holds is None:
                    return UNUSUAL
                if holds(names):
                    return role
        except Exception:
            return UNUSUAL
        return self.default_role


def _constant_request(request: object) -> HttpRequest | None:
    if not isinstance(request, Http):
        return None
    parts = (request.method, request.path, request.headers, request.json, request.body)
    try:
        is_constant = free_names(parts, calls=False) == frozenset()
        return build_request(request, Scope()) if is_constant else None
    except Missing:
        return None
