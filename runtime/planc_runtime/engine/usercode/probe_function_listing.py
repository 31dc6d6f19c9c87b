"""Listing of the user's Python functions that a service's readiness, status and metrics probes
call.
"""

from planc_runtime.plan.declarations.entities import Service
from planc_runtime.plan.declarations.requests import Python


def probe_functions(service: Service) -> list[str]:
    """Return the references of a service's readiness, status and metrics functions."""
    probes = (
        service.ready and service.ready.probe,
        service.status and service.status.request,
        service.metrics and service.metrics.request,
    )
    return [probe.reference for probe in probes if isinstance(probe, Python)]
