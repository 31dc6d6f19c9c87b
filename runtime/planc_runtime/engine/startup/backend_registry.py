"""Backend registry: the built-in backends and those that packages provide by entry point."""

from importlib.metadata import EntryPoint, entry_points
from pkgutil import resolve_name

from planc_host.platform_support import remedy, unsupported_reason
from planc_runtime.backends.catalog import BUILT_IN, GROUP
from planc_runtime.errors import BackendMissing, CannotRun
from planc_runtime.interfaces.backend import Backend


def find_backend(name: str) -> Backend:
    """Return the backend with this name. Raises CannotRun if there is none."""
    if reason := unsupported_reason(name):
        raise BackendMissing(reason, help=remedy(name))
    if name in BUILT_IN:
        backend: Backend = resolve_name(BUILT_IN[name])()
        return backend
    points = {point.name: point for point in entry_points(group=GROUP)}
    if name not in points:
        known = ", ".join(sorted({*BUILT_IN, *points}))
        raise CannotRun(f"there is no backend {name!r}", help=f"there are: {known}")
    return _load_plugin(points[name])


def _load_plugin(point: EntryPoint) -> Backend:
    """Load a third-party backend, which may raise any exception."""
    try:
        backend: Backend = point.load()()
    except Exception as error:
        package = f" of {point.dist.name} {point.dist.version}" if point.dist else ""
        raise CannotRun(
            f"the backend {point.name!r}{package} cannot be loaded: {error}",
            help=f"its entry point is {point.value}",
        ) from error
    return backend
