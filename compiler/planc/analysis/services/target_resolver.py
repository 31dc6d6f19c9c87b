"""Semantic analysis of the settings that attach a cluster to pods or to running servers."""

import os
import posixpath
import re
from collections.abc import Sequence
lazy from pathlib import Path

from planc import model as m
from planc.analysis.names.scope import Local, Scope
from planc.analysis.settings_reader import SettingsBlock
from planc.source.span import Span
from planc.syntax import nodes as n
from planc_vocabulary.phrases import plural
from planc_vocabulary.server_addresses import parse_address

POD_KINDS = ("statefulset", "deployment", "selector")
_TARGET_WORDS = (*POD_KINDS, "addresses")
_WORDS = (*_TARGET_WORDS, "chart", "manifests", "values", "values_files")
_LABEL = r"[a-z0-9](?:[-a-z0-9]*[a-z0-9])?"
_OBJECT_NAME = re.compile(rf"{_LABEL}(?:\.{_LABEL})*")
_KEY = r"(?:[a-z0-9.-]+/)?[A-Za-z0-9](?:[\w.-]*[A-Za-z0-9])?"
_REQUIREMENT = (
    rf"\s*(?:!\s*{_KEY}|{_KEY}(?:\s*(?:==?|!=)\s*[\w.-]*|\s+(?:in|notin)\s*\([\w.,\s-]*\))?)\s*"
)
_SELECTOR = re.compile(rf"{_REQUIREMENT}(?:,{_REQUIREMENT})*", re.ASCII)
_MAX_NAME, _MAX_RELEASE_NAME, _MAX_SELECTOR = 253, 53, 1000
_PATH_HELP = (
    "a path is relative to this file or to the project root, and must stay inside the project"
)


def with_target(cluster: m.Cluster, body: SettingsBlock, scope: Scope) -> m.Cluster:
    """Apply a block's pods, release and addresses to a cluster, which may already have some."""
    if any(map(body.settings, _WORDS)):
        resolver = _TargetResolver(body, scope, _service(cluster, body))
        cluster = cluster.changed(
            pods=resolver.pods() or cluster.pods,
            release=resolver.release(cluster.release),
            addresses=resolver.addresses() or cluster.addresses,
        )
    if not body.broken:
        _check_shape(cluster, body)
    return cluster


def _service(cluster: m.Cluster, body: SettingsBlock) -> m.Service | None:
    """Return the cluster's service, unless it is unknown or has a syntax error."""
    names = body.resolver.names
    service = names.model(cluster.members[0].service.key) if cluster.members else None
    return service if isinstance(service, m.Service) and names.is_complete(service.key) else None


def _check_shape(cluster: m.Cluster, body: SettingsBlock) -> None:
    def report(span: Span, message: str, help: str) -> None:
        body.problems.report("bad-target", span, message, help=help)

    name, addresses = f"`{cluster.name}`", cluster.addresses
    if cluster.release is not None and cluster.pods is None:
        help = 'add `statefulset "NAME"`, `deployment "NAME"` or `selector "KEY=VALUE"`'
        report(cluster.release.span, f"{name} does not say which pods are its nodes", help)
    lines = [*body.settings(word) for word in _TARGET_WORDS]
    if lines and cluster.stack:
        message = f"{name} is a Compose service, which runs only on `docker`"
        report(lines[0].span, message, "declare a `cluster` for the pods or addresses")
    elif lines and len({each.service.key for each in cluster.members}) > 1:
        message = f"{name} runs several services, but `{lines[0].word}` describes one"
        report(lines[0].span, message, "declare one cluster for each service")
    elif lines and any(each.spare for each in cluster.members):
        message = f"planc does not start the nodes of `{lines[0].word}`, so none can be spare"
        report(lines[0].span, message, "remove the `spare` line")
    elif addresses and cluster.counted and len(addresses) != len(cluster.node_names):
        count, line = len(cluster.node_names), body.setting_line("addresses")
        fix = "nodes" if body.every(n.Nodes) else "replicas"
        report(
            line.span if line else cluster.span,
            f"{name} has {plural(count, 'node')}, but {len(addresses)} "
            f"address{'es' * (len(addresses) != 1)}",
            f"list one address for each node, or write `{fix} {len(addresses)}`",
        )


class _TargetResolver:
    def __init__(self, body: SettingsBlock, scope: Scope, service: m.Service | None) -> None:
        self.body = body
        self.resolver = body.resolver
        self.scope = scope
        self.service = service

    def report(self, span: Span, message: str, help: str) -> None:
        self.body.problems.report("bad-target", span, message, help=help)

    def line(self, word: str) -> n.Setting | None:
        self.body.setting(word)  # This reports duplicates.
        return self.body.setting_line(word)

    # --- pods ---

    def pods(self) -> m.Pods | None:
        lines = sorted(filter(None, map(self.line, POD_KINDS)), key=lambda each: each.span.start)
        if not lines:
            return None
        line = lines[0]
        for other in lines[1:]:
            message = f"{self.body.what} has both `{line.word}` and `{other.word}`"
            self.report(other.span, message, "keep one, or declare a cluster for each")
        name, *container = line.arguments
        return m.Pods(
            span=line.span,
            form=line.word,
            name=self.selector(name) if line.word == "selector" else self.name(name, line.word),
            container=self.name(container[0], "container") if container else None,
        )

    def name(self, node: n.Expr, what: str, limit: int = _MAX_NAME) -> m.Expression:
        resolved = self.resolver.text(node, self.scope, f"the name of a {what}")
        text = _constant(resolved)
        if text is not None and (len(text) > limit or not _OBJECT_NAME.fullmatch(text)):
            help = f"use at most {limit} lower-case letters, digits, `-` and `.`"
            if "/" in text:
                help = "write the name alone; the command line names the context and namespace"
            self.report(node.span, f"`{text[:60]}` is not the name of a {what}", help)
        return resolved

    def selector(self, node: n.Expr) -> m.Expression:
        resolved = self.resolver.text(node, self.scope, "a label selector")
        text = _constant(resolved)
        if text is not None and (len(text) > _MAX_SELECTOR or not _SELECTOR.fullmatch(text)):
            help = 'write it as for `kubectl get pods -l`: "app=store,tier!=canary"'
            self.report(node.span, f"`{text[:60]}` is not a label selector", help)
        return resolved

    # --- addresses ---

    def addresses(self) -> tuple[m.Expression, ...]:
        line = self.line("addresses")
        found, seen = [], set()
        default = self.service.ports[0][1] if self.service and self.service.ports else None
        if line:
            for node in line.arguments:
                found.append(self.resolver.text(node, self.scope, "an address"))
                if (text := _constant(found[-1])) is None:
                    continue
                try:
                    address = parse_address(text)
                except ValueError as error:
                    help = 'write "HOST" or "HOST:PORT", and put an IPv6 address in brackets'
                    self.report(node.span, f"`{text[:60]}` is not an address: {error}", help)
                    continue
                if self.service is not None and default is None:
                    message = f"the service `{self.service.name}` has no port to connect to"
                    self.report(node.span, message, "add `ports NAME NUMBER` to the service")
                    default = 0
                if (key := (address.host, address.port or default)) in seen:
                    message = f"`{text[:60]}` is listed twice"
                    self.report(node.span, message, "give each node an address of its own")
                seen.add(key)
        return tuple(found)

    # --- the release ---

    def release(self, base: m.Release | None) -> m.Release | None:
        """Resolve the release. `base` is that of the cluster which an `extend` changes."""
        chart, manifests = self.line("chart"), self.body.settings("manifests")
        files, records = self.body.settings("values_files"), self.body.settings("values")
        if chart and manifests:
            message = f"{self.body.what} has both `chart` and `manifests`"
            self.report(manifests[0].span, message, "keep one, or put the manifests in the chart")
        if chart:
            path, *name = chart.arguments
            base = m.Release(
                span=chart.span,
                chart=self.path(path, "chart"),
                name=self.name(name[0], "release", _MAX_RELEASE_NAME) if name else None,
            )
        elif manifests:
            base = m.Release(span=manifests[0].span, manifests=self.paths(manifests, "manifest"))
        if not files and not records:
            return base
        if base is None or base.chart is None:
            message = f"`values` are for a Helm chart, but {self.body.what} has none"
            self.report((files or records)[0].span, message, 'add `chart "DIRECTORY"`')
            return base
        return base.changed(
            values_files=(*base.values_files, *self.paths(files, "values file")),
            values=tuple(dict((*base.values, *self.values(records))).items()),
        )

    def values(self, lines: Sequence[n.Setting]) -> list[tuple[str, m.Expression]]:
        service = self.service
        params = tuple(name for name, _ in service.params) if service else None
        ports = service.port_names() if service else None
        scope = self.scope.inner(
            {
                "param": Local("word", "any", fields=params, what="parameter"),
                "port": Local("word", "any", fields=ports, what="port"),
            }
        )
        found: list[tuple[str, m.Expression]] = []
        for line in lines:
            record = self.resolver.analyse(line.arguments[0], scope)
            if not isinstance(record, m.RecordOf):
                continue
            for key in record.computed_names():
                self.resolver.problems.report(
                    "computed-field",
                    key.span,
                    "the name of a chart's top-level value must be a literal string",
                    help="write the name that the chart's values.yaml has",
                )
            fields = record.named_fields().items()
            for name in {name for name, _ in fields} & {name for name, _ in found}:
                message = f"{self.body.what} sets the value `{name}` twice"
                self.report(line.span, message, "merge the two records")
            found += fields
        return found

    def paths(self, lines: Sequence[n.Setting], role: str) -> tuple[m.ReleaseFile, ...]:
        return tuple(self.path(node, role) for line in lines for node in line.arguments)

    def path(self, node: n.Expr, role: str) -> m.ReleaseFile:
        """Find a file or directory of the project, relative to this file or to the root."""
        text = self.resolver.plain(node, f"the path of a {role}")
        modules = self.resolver.modules
        if modules is None or node.span.path not in modules.project.files:
            return m.ReleaseFile(span=node.span, path=text, role=role)
        root, tried = modules.project.root.resolve(), modules.project.files[node.span.path].tried
        message, help = f"there is no {role} `{text[:60]}` in this project", _PATH_HELP
        if text and "\0" not in text:
            for base in (posixpath.dirname(node.span.path), ""):
                path = posixpath.normpath(posixpath.join(base, text))
                real = Path(os.path.realpath(root / path))
                if posixpath.isabs(path) or not real.is_relative_to(root):
                    continue
                is_folder = os.path.isdir(root / path)
                marker = (
                    posixpath.join(path, "Chart.yaml") if is_folder and role == "chart" else path
                )
                tried.update(
                    (marker,) if role == "manifest" or not is_folder or marker != path else ()
                )
                if os.path.isfile(root / marker) or (is_folder and role == "manifest"):
                    return m.ReleaseFile(span=node.span, path=path, role=role)
                if is_folder and role == "chart":
                    message = f"`{path}` is not a Helm chart: it has no Chart.yaml"
        if role == "chart" and "://" in text:
            help = "planc downloads nothing: fetch the chart into the project with `helm pull`"
        self.body.problems.report("missing-file", node.span, message, help=help)
        return m.ReleaseFile(span=node.span, path=text, role=role)


def _constant(expression: m.Expression) -> str | None:
    if isinstance(expression, m.Constant) and isinstance(expression.value, str):
        return expression.value
    return None
