"""Semantic analysis of the settings that run a service from an image: `image`, `build` and their
options.
"""

import os
import posixpath

from planc import model as m
from planc.analysis.names.scope import Scope
from planc.analysis.services.node_file_resolver import directory
from planc.analysis.settings_reader import SettingsBlock
from planc.config import ConfigError
from planc.config.loader import load_config
from planc.syntax import nodes as n

_BUILD_OPTIONS = ("dockerfile", "target", "arg")


def image(
    body: SettingsBlock, scope: Scope, args: tuple[tuple[str, m.Expression], ...]
) -> m.Image | None:
    """Resolve the image that a service names or builds. `args` are its build arguments."""
    resolver, name, context = body.resolver, body.setting("image"), body.setting("build")
    if context is None:
        for line in filter(None, map(body.setting_line, _BUILD_OPTIONS)):
            message = f"`{line.word}` is an option of a build, but {body.what} has no `build`"
            body.missing("bad-image", line.span, message, 'add `build "DIRECTORY"`')
        return m.Image(span=name.span, name=_name(body, name, scope)) if name else None
    if name is not None:
        body.problems.report(
            "bad-image",
            name.span,
            f"{body.what} has both `image` and `build`",
            help="keep only one: planc names the images that it builds",
        )
    errors, file, target = body.problems.total, body.setting("dockerfile"), body.setting("target")
    dockerfile = None if file is None else resolver.plain(file, "the Dockerfile")
    folder = directory(resolver, context, dockerfile or "Dockerfile")
    if body.problems.total == errors:
        _require_dockerfile(body, file or context, folder, dockerfile or "Dockerfile")
    return m.Image(
        span=context.span,
        context=folder,
        dockerfile=dockerfile,
        target=resolver.text(target, scope, "`target`") if target else None,
        args=args,
    )


def has_configured_image(body: SettingsBlock, service: str) -> bool:
    """Return whether planc.yaml gives a service an image."""
    modules = body.resolver.modules
    if modules is None:
        return False
    try:
        options = load_config(str(modules.project.root)).backends.get("docker", {})
    except ConfigError:
        return False
    images = options.get("images")
    return bool(options.get("image")) or (isinstance(images, dict) and service in images)


def _name(body: SettingsBlock, node: n.Expr, scope: Scope) -> m.Expression:
    name = body.resolver.text(node, scope, "`image`")
    if isinstance(name, m.Constant) and isinstance(text := name.value, str):
        is_path = text.startswith((".", "/"))
        if is_path or text.split() != [text]:
            body.problems.report(
                "bad-image",
                node.span,
                f"`{text[:60]}` is not the name of an image",
                help="write `build` to build a directory" if is_path else 'write "NAME:TAG"',
            )
    return name


def _require_dockerfile(body: SettingsBlock, node: n.Expr, folder: str, name: str) -> None:
    modules = body.resolver.modules
    if modules is None or node.span.path not in modules.project.files:
        return
    paths = [posixpath.normpath(posixpath.join(folder, each)) for each in (name, name.lower())]
    if not any(os.path.isfile(modules.project.root / path) for path in paths):
        body.problems.report(
            "missing-file",
            node.span,
            f"there is no file `{paths[0]}`",
            help='create it, or write `dockerfile "FILE"` with a path relative to the directory',
        )
