"""Evaluation of the names and chart values of a cluster without running the plan."""

from typing import Any

from planc import model as m


class NotStatic(Exception):
    """The value is known only when the scenario runs."""


def static_value(expression: m.Expression, plan: m.Plan, cluster: m.Cluster) -> Any:
    """Evaluate constants, parameters and their lists, records and templates. Raises NotStatic."""

    def value(part: m.Expression) -> Any:
        match part:
            case m.Constant() | m.Reference(known=True):
                return part.value
            case m.ListOf():
                return [value(each) for each in part.items]
            case m.RecordOf():
                return {
                    name if isinstance(name, str) else value(name): value(each)
                    for name, each in part.fields
                }
            case m.Template():
                return "".join(e if isinstance(e, str) else text(value(e)) for e in part.parts)
            case m.Member(value=m.Reference(name="param")) if part.field in parameters:
                return value(parameters[part.field])
        raise NotStatic

    def text(found: Any) -> str:
        if type(found) not in (str, int):
            raise NotStatic
        return str(found)

    service = plan.declaration(cluster.members[0].service.key)
    defaults = service.params if isinstance(service, m.Service) else ()
    parameters = dict((*defaults, *cluster.settings))
    return value(expression)
