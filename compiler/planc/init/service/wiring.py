"""The bundled servers for `--with`, and the variables that connect a service to them."""

import os
from collections.abc import Iterator, Sequence
from dataclasses import asdict, dataclass, field
from pathlib import Path

from planc.errors import UsageError, suggestion
from planc.init.service.database_variables import DatabaseVariables, server_for
from planc.init.service.settings.connection_strings import Login
from planc.init.service.settings.project_settings import ProjectSettings
from planc.init.service.settings.setting import Setting
from planc.init.service.settings.variable_names import LOCATORS, Part
from planc.init.service.start_values import start_values
from planc_host import bundled_libraries
from planc_host.program_lookup import on_path
from planc_vocabulary.products import EMBEDDED, PRODUCTS, BundledServer, Product, bundled_servers


@dataclass(frozen=True)
class Database:
    library: str
    service: str
    """Its cluster has this name too."""
    host: str
    parameters: dict[str, str]


@dataclass
class Wiring:
    databases: list[Database] = field(default_factory=list)
    env_files: list[str] = field(default_factory=list)
    """The paths for `env from`."""
    variables: dict[str, str] = field(default_factory=dict)
    """The `env` lines, as literal text. None has a value from the developer's `.env`."""
    port: int | None = None
    """The service's own port, if its settings give one."""
    notes: list[str] = field(default_factory=list)
    addresses: list[str] = field(default_factory=list)
    """A sentence on where each server is, for a start that fails."""


def wire(root: Path, names: Sequence[str]) -> Wiring:
    """Connect the service in a folder to some bundled servers. Raises UsageError."""
    wiring = Wiring()
    servers = _servers(names, wiring.notes)
    wanted = list(servers)
    project = ProjectSettings(root, wanted)
    _read_dotenv(project, wiring)
    for product, server in servers.items():
        own = DatabaseVariables(project, product, wanted, f"{server.name}.test")
        name, host = server.name, own.host
        parameters = _parameters(product, own.login)
        wiring.databases.append(Database(_library(server), name, host, parameters))
        # Two servers may both fall back on DATABASE_URL.
        wiring.variables |= {k: v for k, v in own.variables().items() if k not in wiring.variables}
        variables = ", ".join(own.variables())
        address = f"at {host}:{product.port} and at localhost:{product.port}"
        wiring.addresses.append(f"{product.title} is {address}, and the plan sets {variables}")
        if own.guessed:
            wiring.notes.append(
                f"no setting names the host of {product.title}, so the plan sets {own.guessed[0]}; "
                f"the server is {address}"
            )
        if introduced := own.introduced():
            wiring.notes.append(f"to reach {product.title}, the plan sets {', '.join(introduced)}")
        if converted := own.converted():
            wiring.notes.append(f"the plan switches {', '.join(converted)} to {product.title}")
    if project.spring.profile:
        wiring.variables["SPRING_PROFILES_ACTIVE"] = project.spring.profile
    values = start_values(project, wiring.variables)
    wiring.variables |= values.variables
    wiring.port = values.port
    wiring.notes += [*values.notes, *_unserved(project, wanted)]
    return wiring


def suggested(root: Path) -> list[str]:
    """Return the names for `--with` that a project's settings, images or else drivers show."""
    project = ProjectSettings(root)
    named = [product for _, product in _named_servers(project)]
    shown = [*named, *(each for each in PRODUCTS if each in project.compose.servers)]
    if not any(each.is_primary for each in shown):
        is_alone = not shown
        shown += (each for each in project.drivers() if is_alone or each.is_primary)
    # A project that supports several SQL databases needs one, and none if it has SQLite.
    sql = next((each for each in shown if each.is_sql), None)
    return [each.name for each in PRODUCTS if each in shown and (each is sql or not each.is_sql)]


def _servers(names: Sequence[str], notes: list[str]) -> dict[Product, BundledServer]:
    bundled = bundled_servers()
    found: dict[Product, BundledServer] = {}
    for name in names:
        if name.lower() not in bundled:
            known = ", ".join(each.name for product in PRODUCTS for each in product.servers)
            raise UsageError(
                f"--with: there is no server `{name}`",
                suggestion(name, bundled, f"the bundled servers are {known}"),
            )
        product, server = bundled[name.lower()]
        if product in found:
            continue
        installed = (each for each in (server, *product.servers) if _is_installed(each, product))
        found[product] = used = next(installed, server)
        if used is not server:
            notes.append(f"{server.name} is not installed, so the plan uses {used.name}")
    return found


def _is_installed(server: BundledServer, product: Product) -> bool:
    # MariaDB and Valkey also install links with the names of the programs that they replace.
    program = on_path(server.program, f"{os.environ.get('PATH', '')}{os.pathsep}/usr/sbin")
    others = {each.program for each in product.servers if each is not server}
    return program is not None and program.resolve().name not in others


def _library(server: BundledServer) -> str:
    """Return the library that declares a server, such as `planc/mariadb` for `mysql`."""
    path = bundled_libraries.path_of(bundled_libraries.PREFIX + server.name)
    assert path is not None
    return bundled_libraries.written(path)


def _parameters(product: Product, login: Login) -> dict[str, str]:
    parts = asdict(login) if login.user else {}
    return {name: parts[name] for name in product.login_parameters if parts.get(name)}


def _read_dotenv(project: ProjectSettings, wiring: Wiring) -> None:
    files = project.dotenv
    wiring.env_files += filter(None, [files.loaded])
    if files.problem:
        wiring.notes.append(f"{files.problem}, so the plan has no `env from` for it")
    elif files.loaded == ".env":
        wiring.notes.append("the plan reads .env, because there is no example such as .env.example")


def _named_servers(project: ProjectSettings) -> Iterator[tuple[Setting, Product]]:
    """Yield the active settings that name a database, unless their group is switched off."""
    active = [(each, each.meaning) for each in project.settings if each.is_active and each.meaning]
    switches = ((e.value.lower(), meaning) for e, meaning in active if meaning.part is Part.SWITCH)
    off = {meaning.group for value, meaning in switches if value in ("false", "0", "no", "off")}
    for each, meaning in active:
        product = project.product_of(each)
        is_named = meaning.part in LOCATORS or (meaning.part is Part.KIND and product is EMBEDDED)
        if product and is_named and each.value and meaning.group not in off:
            yield each, product


def _unserved(project: ProjectSettings, wanted: Sequence[Product]) -> Iterator[str]:
    seen = {EMBEDDED}
    for setting, product in _named_servers(project):
        if product not in seen and server_for(setting, project, wanted) is None:
            seen.add(product)
            yield (
                f"{setting.name} in {setting.file} names a {product.title} server, which the "
                f"service cannot reach from the test network; for one, add --with {product.name}"
            )
