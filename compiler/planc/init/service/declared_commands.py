"""The commands that a repository declares for its service. Nothing here runs a program.

They are only a proposal, and a wrong one costs the user a flag, so the rules stay few.
"""

import os
import posixpath
import re
import shlex
import tomllib
from collections.abc import Callable, Iterator, Mapping
from contextlib import suppress
from dataclasses import dataclass, field, replace
from pathlib import Path

from planc.init.service.image_commands import Stage, final_stage
from planc.init.service.repository_files import (
    is_aside,
    package_section,
    sources,
    text_of,
)
from planc.init.service.shell_lines import (
    NODE_PROGRAMS,
    runs_here,
    simple_commands,
    started,
)
from planc.init.starting.compose_files import candidates
from planc_formats.compose.loader import load_stack
from planc_formats.compose.ports import declared_ports, dockerfile_of
from planc_formats.compose.stack import StackService
from planc_formats.compose.values import split_command

WEB = "web"
_MAX_FOLDERS = 100

_PACKAGE_MANAGERS = {
    "package-lock.json": ("npm", "npm ci"),
    "pnpm-lock.yaml": ("pnpm", "pnpm install --frozen-lockfile"),
    "yarn.lock": ("yarn", "yarn install --frozen-lockfile"),
    "bun.lock": ("bun", "bun install --frozen-lockfile"),
    "bun.lockb": ("bun", "bun install --frozen-lockfile"),
}
_NODE_SERVERS = re.compile(r"express|fastify|koa|hono|restify|elysia|@(nestjs|hapi|adonisjs)/.*")
_FRONT_END = re.compile(
    r"\b(react-scripts|react-native|craco|vite|ng serve|vue-cli-service|webpack|parcel|expo"
    r"|electron|gatsby|docusaurus|storybook)\b"
)
_MIGRATIONS = {
    "alembic.ini": "alembic upgrade head",
    "prisma/migrations": "npx prisma migrate deploy",
    "src/prisma/migrations": "npx prisma migrate deploy",
}
_CHANGES_DATA = re.compile(r"migrat|db[: ]push|seed")
_MIGRATION_SCRIPT = re.compile(r"(\w+[:-])?migrat(e|ions?)([:-](deploy|latest|run|up))?")

_SERVER_SUFFIXES = ".py .js .mjs .cjs .ts .go .rs .java .kt .scala .cs .rb .php .ex".split()  # noqa: SIM905
_SERVER_CODE = re.compile(
    r"\.[lL]isten\(|ListenAndServe|createServer\("
    r"|\b(Flask|FastAPI|Starlette|Sanic|Quart|Litestar|\w*HTTPServer)\("
    r"|get_[aw]sgi_application|web\.Application\(|(Bun|Deno)\.serve|gin\.(Default|New)\(|echo\.New\("
    r"|TcpListener|HttpServer|axum::|rocket::|@SpringBootApplication|@RestController|@Path\("
    r"|embeddedServer|WebApplication\.|Rails\.application|Sinatra|Route::|Phoenix\.Endpoint"
)


@dataclass(frozen=True)
class Declared:
    """Each command is a line for a shell in the project's root."""

    source: str
    """The file that names the commands."""
    commands: dict[str, str]
    """By name. The first one is `WEB`, which serves requests, and the others are workers."""
    builds: list[str] = field(default_factory=list)
    """All that downloads or compiles, because the other commands have no route out."""
    setups: list[str] = field(default_factory=list)


def declared(root: Path) -> Declared | None:
    """Return what the most trusted source declares."""
    found = _trusted(root)
    # Without a server framework, a `start` script may belong to a tool or a library.
    if found is None and (script := _start_script(root)):
        found = None if any(_services_below(root, _trusted)) else script
    return found and _completed(root, found)


def declared_below(root: Path) -> Iterator[tuple[str, Declared]]:
    """Yield the subfolders that declare a service, by name."""
    return _services_below(root, lambda each: _trusted(each) or _start_script(each))


def looks_like_service(root: Path) -> bool:
    """Return whether the source code has a server, whether or not a command is declared."""
    return any(_SERVER_CODE.search(text_of(each)) for each in sources(root, *_SERVER_SUFFIXES))


def _procfile(root: Path) -> Declared | None:
    lines = dict(re.findall(r"(?m)^[ \t]*([\w-]+)[ \t]*:[ \t]*(\S.*)", text_of(root / "Procfile")))
    lines = {name: line.strip() for name, line in lines.items()}
    setups = [lines.pop(each) for each in ("release", "postdeploy") if each in lines]
    # Heroku starts these only for `heroku run`.
    lines = {name: line for name, line in lines.items() if name not in ("console", "rake")}
    if not lines:
        return None
    web = lines.pop(WEB if WEB in lines else next(iter(lines)))
    return Declared("Procfile", {WEB: web, **lines}, setups=setups)


def _start_script(root: Path) -> Declared | None:
    script = package_section(root, "scripts").get("start")
    if not isinstance(script, str) or not script.strip() or _FRONT_END.search(script):
        return None
    return Declared("package.json", {WEB: f"{_package_manager(root)[0]} start"})


def _node_server(root: Path) -> Declared | None:
    has_server = any(map(_NODE_SERVERS.fullmatch, package_section(root, "dependencies")))
    return _start_script(root) if has_server else None


def _compose(root: Path) -> Declared | None:
    if not (files := candidates(root)[:1]):
        return None
    stack, folder = load_stack(str(root), files), os.path.abspath(root)
    built = [
        e for e in stack.services.values() if e.settings.get("build", {}).get("context") == folder
    ]
    if not any("command" in each.settings for each in built):
        return None
    lines = {each.name: line for each in built if (line := _compose_line(root, each))}
    setups = [lines.pop(name) for name in list(lines) if stack.is_job(name) or "migrat" in name]
    servers = [each.name for each in built if declared_ports(each)] or list(lines)[:1]
    if not servers or (web := WEB if WEB in servers else servers[0]) not in lines:
        return None
    workers = {name: line for name, line in lines.items() if name not in (*servers, WEB)}
    return Declared(files[0], {WEB: lines[web], **workers}, setups=setups)


def _dockerfile(root: Path) -> Declared | None:
    line = _image_line(root, final_stage(text_of(root / "Dockerfile")))
    return Declared("Dockerfile", {WEB: line}) if line else None


def _django(root: Path) -> Declared | None:
    if "django" not in text_of(root / "manage.py").lower():
        return None
    return Declared("manage.py", {WEB: "python3 manage.py runserver --noreload"})


def _go(root: Path) -> Declared | None:
    if not os.path.isfile(root / "go.mod"):
        return None
    mains = {each.parent for each in sources(root, ".go") if _is_go_program(text_of(each))}
    if len(mains) > 1:
        mains = {e for e in mains if e == root or re.search(r"(api|server?|web)$", e.name)}
    if len(mains) != 1:
        return None
    package = shlex.quote("/".join([".", *mains.pop().relative_to(root).parts]))
    return Declared("go.mod", {WEB: ".planc/bin/web"}, [f"go build -o .planc/bin/web {package}"])


def _cargo(root: Path) -> Declared | None:
    with suppress(ValueError, RecursionError, LookupError, TypeError, AttributeError):
        manifest = tomllib.loads(text_of(root / "Cargo.toml"))
        names = [each["name"] for each in manifest.get("bin", ())]
        if os.path.isfile(root / "src/main.rs"):
            own = [e["name"] for e in manifest.get("bin", ()) if e.get("path") == "src/main.rs"]
            names = own or [manifest["package"]["name"]]
        name = shlex.quote(manifest["package"].get("default-run") or names[0])
        build = f"cargo build --bin {name} --target-dir target"
        return Declared("Cargo.toml", {WEB: f"target/debug/{name}"}, [build])
    return None


def _spring_boot(root: Path) -> Declared | None:
    maven = "mvn", "--batch-mode -DskipTests package", "target"
    gradle = "gradle", "--no-daemon bootJar", "build/libs"
    tools = {"pom.xml": maven, "build.gradle": gradle, "build.gradle.kts": gradle}
    for name, (tool, arguments, output) in tools.items():
        if re.search(r"spring(framework)?.boot", text_of(root / name)) and os.path.isdir(
            root / "src"
        ):
            tool = started(root, f"./{tool}w") if os.path.isfile(root / f"{tool}w") else tool
            # Only the build knows the jar's name, and older versions may be in the folder too.
            command = f"java -jar $(ls -t {output}/*.jar | grep -v plain.jar | head -1)"
            return Declared(name, {WEB: command}, [f"{tool} {arguments}"])
    return None


def _runnable_procfile(root: Path) -> Declared | None:
    """A platform may have built the program that it names, which a later source can do too."""
    found = _procfile(root)
    return found if found and runs_here(root, found.commands[WEB]) else None


_Source = Callable[[Path], Declared | None]
_SOURCES: tuple[_Source, ...] = (
    _runnable_procfile,
    _node_server,
    _compose,
    _dockerfile,
    _django,
    _go,
    _cargo,
    _spring_boot,
    _procfile,
)
"""In the order of trust."""


def _trusted(root: Path) -> Declared | None:
    return next((found for find in _SOURCES if (found := find(root)) and _is_sound(found)), None)


def _is_sound(found: Declared) -> bool:
    """Return whether a shell can read each line, and a terminal shows it as it is."""
    lines = [*found.commands.values(), *found.builds, *found.setups]
    return all(simple_commands(e) and re.sub(r"[\t\n]", "", e).isprintable() for e in lines)


def _with_nested_scripts(first: str, scripts: Mapping[str, object]) -> str:
    """Return the text of an npm script, of its hooks, and of the scripts that those name."""
    texts: dict[str, str] = {}
    pending = [first]
    while pending:
        name = pending.pop()
        if name in scripts and name not in texts:
            texts[name] = str(scripts[name])
            pending += [f"pre{name}", f"post{name}", *re.findall(r"[\w:.-]+", texts[name])]
    return " ".join(texts.values())


def _completed(root: Path, found: Declared) -> Declared:
    """Add the builds and the migration that the project needs, whichever source has won."""
    builds, late, migrations = list[str](), list[str](), []
    programs = {words[0] for each in found.commands.values() for words in simple_commands(each)}
    if programs.intersection(NODE_PROGRAMS) or _node_server(root):
        (manager, install), scripts = _package_manager(root), package_section(root, "scripts")
        has_packages = package_section(root, "dependencies") or package_section(
            root, "devDependencies"
        )
        builds += [install] if has_packages and not os.path.isdir(root / "node_modules") else []
        if "build" in scripts:
            # Only a setup has a database.
            whole = _with_nested_scripts("build", scripts)
            (late if _CHANGES_DATA.search(whole) else builds).append(f"{manager} run build")
        # `migrate:deploy` is the unattended form of `migrate`.
        names = sorted(filter(_MIGRATION_SCRIPT.fullmatch, scripts), key=len, reverse=True)
        migrations += [f"{manager} run {each}" for each in names]
    if _django(root):
        migrations.append("python3 manage.py migrate")
    migrations += (line for name, line in _MIGRATIONS.items() if os.path.exists(root / name))
    if re.search(r"\bmigrat|\bupgrade\b", " ".join([found.commands[WEB], *found.setups])):
        migrations = []
    return replace(found, builds=builds + found.builds, setups=late + migrations[:1] + found.setups)


def _services_below(root: Path, find: _Source) -> Iterator[tuple[str, Declared]]:
    names = sorted(next(os.walk(root), ("", [], []))[1])
    for name in [e for e in names if e.isprintable() and not is_aside(f"{e}/")][:_MAX_FOLDERS]:
        if (found := find(root / name)) and looks_like_service(root / name):
            yield name, _completed(root / name, found)


def _package_manager(root: Path) -> tuple[str, str]:
    """Return its name, and its command that installs without changing a file that git tracks."""
    locked = (each for name, each in _PACKAGE_MANAGERS.items() if os.path.isfile(root / name))
    return next(locked, ("npm", "npm install --no-package-lock"))


def _is_go_program(text: str) -> bool:
    return bool(re.search(r"(?m)^func main\(", text)) and "go:build ignore" not in text


def _compose_line(root: Path, service: StackService) -> str | None:
    path = dockerfile_of(service)
    stage = final_stage(
        text_of(Path(path)) if path else "", service.settings["build"].get("target", "")
    )
    stage.folder = service.settings.get("working_dir", stage.folder)
    name = posixpath.basename(stage.folder)
    if path and name and os.path.dirname(path) == os.path.abspath(root / name):
        return None  # It runs in a subfolder, which declares it itself.
    if "command" in service.settings or "entrypoint" in service.settings:
        stage.command = _spelled(service, "command")
        stage.entrypoint = _spelled(service, "entrypoint") or stage.entrypoint
    return _image_line(root, stage)


def _spelled(service: StackService, key: str) -> list[str]:
    """Return words with their variables, whose values in `.env` may name real data."""
    spelling = (
        node.spelling() if key in service.settings and (node := service.node.get(key)) else []
    )
    words = split_command(spelling)[0] if isinstance(spelling, str) else spelling
    return [str(each).replace("$$", "$") for each in words]


def _image_line(root: Path, stage: Stage) -> str | None:
    """Leave out an entry point that only prepares the container, or that only the image has."""
    script = stage.line(stage.entrypoint[-1:])
    wraps = runs_here(root, script) and re.search(r'exec "?\$@', text_of(root / script))
    for words in ([] if wraps else [*stage.entrypoint, *stage.command], stage.command):
        if runs_here(root, line := stage.line(words)):
            program, space, rest = line.partition(" ")
            return started(root, program) + space + rest
    return None
