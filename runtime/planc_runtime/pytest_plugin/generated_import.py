"""Import of a generated module by its path."""

import sys
from hashlib import sha256
from importlib.util import module_from_spec, spec_from_file_location
from pathlib import Path
from types import ModuleType


def import_generated(path: Path) -> ModuleType:
    """Import a generated module, and propagate its exceptions."""
    digest = sha256(str(path).encode("utf-8", "surrogateescape")).hexdigest()[:12]
    name = f"planc_generated.{path.stem}_{digest}"
    spec = spec_from_file_location(name, path)
    assert spec is not None
    assert spec.loader is not None
    module = sys.modules[name] = module_from_spec(spec)
    try:
        spec.loader.exec_module(module)
    except Exception:
        del sys.modules[name]
        raise
    return module
