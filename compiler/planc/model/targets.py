"""Semantic model classes for the pods of a cluster and the release that deploys them."""

from planc.model.base import Item
from planc.model.expressions import Expression


class Pods(Item):
    form: str
    """"statefulset", "deployment" or "selector"."""
    name: Expression
    container: Expression | None = None


class ReleaseFile(Item):
    path: str
    """A file or directory, relative to the project root."""
    role: str
    """"chart", "manifest" or "values file"."""


class Release(Item):
    """A Helm chart with its values, or manifests."""

    chart: ReleaseFile | None = None
    name: Expression | None = None
    manifests: tuple[ReleaseFile, ...] = ()
    values_files: tuple[ReleaseFile, ...] = ()
    values: tuple[tuple[str, Expression], ...] = ()
