"""Loader that compiles a project's `.proto` file and its imports with protoc.

protoc sees only copies of files that the path resolver has accepted, so that an import cannot leave
the project.
"""

import re
import subprocess
import sys
import tempfile
from dataclasses import dataclass
from functools import lru_cache
from importlib.util import find_spec
from pathlib import Path

from google.protobuf import descriptor_pb2

from planc.analysis.loading.file_path_resolver import PathError, resolve
from planc.analysis.loading.protobuf_imports import candidates, imported_names
from planc_formats.grpc.schema import Descriptor, SchemaError, services_of
from planc_host.text_files import decode_text

MAX_BYTES = 16 << 20
"""The maximum size of a `.proto` file together with its imports."""
_TIMEOUT = 60.0
_PROTOC = "import sys; from grpc_tools import protoc; sys.exit(protoc.main(sys.argv))"
_ERROR = re.compile(r"(?P<name>.+?):(?P<place>\d+:\d+): (?!warning)(?P<text>.*)")
_LIBRARY_FOLDERS = ("google/api", "google/rpc", "google/type", "google/longrunning")

Sources = tuple[tuple[str, str, bytes], ...]
"""The name under which each file is imported, its path in the project, and its content."""


@dataclass(frozen=True, slots=True)
class ProtoFiles:
    files: tuple[descriptor_pb2.FileDescriptorProto, ...]
    services: tuple[Descriptor, ...]


def load(root: Path, path: str, tried: set[str]) -> ProtoFiles:
    """Compile a file, and add every path that was searched to `tried`. Raises SchemaError."""
    found = _compile(_sources(root, path, tried))
    if isinstance(found, SchemaError):
        raise found
    return found


def _sources(root: Path, path: str, tried: set[str]) -> Sources:
    found: dict[str, tuple[str, bytes]] = {}
    pending, total = [(path, path)], 0
    while pending:
        name, path = pending.pop(0)
        if name in found:
            continue
        try:
            with (root / path).open("rb") as file:
                text = file.read(MAX_BYTES + 1)
        except OSError as error:
            raise SchemaError(f"`{path}` cannot be read: {error.strerror}") from None
        if (total := total + len(text)) > MAX_BYTES:
            raise SchemaError(
                f"`{path}` brings the `.proto` files above {MAX_BYTES >> 20} MiB",
                "name a file that has only the services that the plan calls",
            )
        # protoc reads only UTF-8, but allows any bytes in a comment.
        text = decode_text(text, "replace").encode()
        found[name] = path, text
        for each in imported_names(text):
            for candidate in candidates(path, each):
                tried.add(candidate)
                if (root / candidate).is_file():
                    if isinstance(resolved := resolve(root, "", candidate), PathError):
                        raise SchemaError(resolved.message, resolved.help)
                    tried.add(resolved.path)
                    pending.append((each, candidate))
                    break
    return tuple((name, path, text) for name, (path, text) in found.items())


@lru_cache(maxsize=32)
def _compile(sources: Sources) -> ProtoFiles | SchemaError:
    with tempfile.TemporaryDirectory(prefix="planc-proto-") as scratch:
        folder, output = Path(scratch, "sources"), Path(scratch, "descriptors")
        command = [sys.executable, "-P", "-c", _PROTOC, "-I.", *_library_options()]
        command += ["--include_imports", f"--descriptor_set_out={output}", f"./{sources[0][0]}"]
        try:
            for name, _, text in sources:
                (folder / name).parent.mkdir(parents=True, exist_ok=True)
                (folder / name).write_bytes(text)
            done = subprocess.run(
                command, cwd=folder, stdin=subprocess.DEVNULL, capture_output=True, timeout=_TIMEOUT
            )
        except (OSError, subprocess.TimeoutExpired) as error:
            return SchemaError(f"protoc could not compile `{sources[0][1]}`: {error}")
        if done.returncode:
            return _first_error(done.stderr.decode("utf-8", "replace"), sources)
        files = tuple(descriptor_pb2.FileDescriptorSet.FromString(output.read_bytes()).file)
    return ProtoFiles(files, tuple(services_of(files)))


def _library_options() -> list[str]:
    """Return the import paths of the well-known types and of Google's API annotations."""
    options = []
    for module, prefix, inside in (
        ("grpc_tools", "", "_proto"),
        *((name.replace("/", "."), f"{name}=", "") for name in _LIBRARY_FOLDERS),
    ):
        found = find_spec(module)
        if found:
            for folder in found.submodule_search_locations or ():
                options.append(f"-I{prefix}{Path(folder, inside)}")
    return options


def _first_error(output: str, sources: Sources) -> SchemaError:
    paths = {name: path for name, path, _ in sources}
    lines = output.splitlines() or ["protoc failed"]
    found = next(filter(None, map(_ERROR.fullmatch, lines)), None)
    if found is None:
        return SchemaError(f"`{sources[0][1]}` does not compile: {lines[0]}", "correct the file")
    path = paths.get(found["name"].removeprefix("./"), found["name"])
    help = f"correct line {found['place'].partition(':')[0]} of `{path}`"
    if found["text"].startswith("Import "):
        help = (
            "copy the imported file into the project; planc searches the directory of the "
            "importing file and those above it"
        )
    return SchemaError(f"{path}:{found['place']}: {found['text'].rstrip('.')}", help)
