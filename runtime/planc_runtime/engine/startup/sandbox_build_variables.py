"""The variables that keep the build of a sandboxed service away from the developer's databases.

A build runs outside the sandbox, and some builds migrate. It gets no other variable of the service,
because one such as NODE_ENV=production changes what a package manager installs.
"""

from __future__ import annotations

import re
from collections.abc import Collection, Iterator
from contextlib import suppress
from pathlib import Path, PurePath

from planc_runtime.engine.nodes.template_rendering import render_template
from planc_runtime.errors import PlancError
from planc_runtime.plan.entities import Service
from planc_runtime.plan.scope import Scope
from planc_vocabulary.database_variables import NO_HOST, harmless_variables

_LOCALHOST = re.compile(r"localhost|127\.0\.0\.1|::1")


def build_variables(
    service: Service, root: Path, aliases: Collection[str], scratch: PurePath
) -> dict[str, str]:
    """Return the variables to add. `scratch` is a folder that replaces the real data."""
    declared = dict(_declared(service, scratch))
    found = harmless_variables(root, scratch, service.env_files, declared)
    # An alias such as `postgres` may also be the scheme or the user of a URL.
    own = "|".join(map(re.escape, (*aliases, NO_HOST)))
    host = re.compile(rf"(?:^|//|[@=(,])(?:{own})(?=$|[/?,; )]|:\d+(?!\w*@))")
    for name, value in declared.items():
        if str(scratch) in value or (host.search(value) and not _LOCALHOST.search(value)):
            found[name] = value
    if "DATABASE_URL" in found:
        # Rust's sqlx connects while it compiles, unless it must use its recorded queries.
        found["SQLX_OFFLINE"] = "true"
    return found


def _declared(service: Service, scratch: PurePath) -> Iterator[tuple[str, str]]:
    scope = Scope().with_names(node={"data": str(scratch)})
    for name, template in service.env.items():
        # Addresses, ports and parameters do not exist yet.
        with suppress(PlancError, LookupError):
            yield name, render_template(template, scope)
