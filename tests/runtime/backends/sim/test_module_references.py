"""A simulation reaches the references to patched functions without searching libraries again."""

import sys
import time
from types import LazyImportType, ModuleType

import pytest

from planc_runtime.backends.sim.patches.module_references import ModuleReferences
from planc_runtime.backends.sim.stdlib_patching import install

INSTALLED, OWN = "/venv/site-packages/stopwatch.py", "/project/stopwatch.py"


@pytest.fixture
def module(file, monkeypatch):
    """A module that one simulation has already seen."""
    module = ModuleType("stopwatch")
    vars(module).update(__file__=file, early=time.monotonic, lazy=None, other=len)
    monkeypatch.setitem(sys.modules, "stopwatch", module)
    with install():
        return module


@pytest.mark.parametrize(
    ("file", "name"),
    [(INSTALLED, "early"), (INSTALLED, "lazy"), (INSTALLED, "new"), (OWN, "other")],
)
def test_a_reference_is_patched_and_restored(module, name):
    setattr(module, name, real := time.monotonic)

    with install():
        assert getattr(module, name) is time.monotonic is not real

    assert getattr(module, name) is real


@pytest.mark.parametrize("is_first_used_inside", [False, True])
def test_a_lazy_import_is_patched_and_restored(is_first_used_inside, monkeypatch):
    library, real = ModuleType("stopwatch"), time.monotonic
    vars(library)["__file__"] = INSTALLED
    with monkeypatch.context() as patch:
        # The name of a module that is already loaded would be bound at once.
        patch.delitem(sys.modules, "time")
        exec("lazy from time import monotonic", vars(library))
    monkeypatch.setitem(sys.modules, "stopwatch", library)
    with install():
        assert type(vars(library)["monotonic"]) is LazyImportType
        assert not is_first_used_inside or library.monotonic is time.monotonic
    assert library.monotonic is real

    with install():
        assert library.monotonic is time.monotonic is not real


@pytest.mark.parametrize(("file", "searches"), [(INSTALLED, 0), (OWN, 1)])
def test_only_the_users_modules_are_searched_again(module, searches, monkeypatch):
    searched, search = [], ModuleReferences._search

    def record(references, name, *others):
        searched.append(name)
        return search(references, name, *others)

    monkeypatch.setattr(ModuleReferences, "_search", record)
    with install():
        assert module.early is time.monotonic

    assert searched.count("stopwatch") == searches
