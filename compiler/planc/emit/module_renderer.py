"""Entry point of code generation, which renders a plan as Python source and checks that its syntax
is allowed.
"""

from dataclasses import dataclass
from functools import cache
from importlib import resources

lazy from jinja2 import Environment, StrictUndefined, Template

from planc import model as m
from planc.emit.module_template_data import LibraryPathOf, ModuleView, view, view_library
from planc.emit.syntax_allowlist import require_allowed
from planc_vocabulary.module_header import TOOL_DIRECTIVES


@dataclass(frozen=True, slots=True)
class Module:
    """The text of a generated module, and the names of its tests in the plan's order."""

    text: str
    tests: tuple[str, ...]


def emit(plan: m.Plan, place: LibraryPathOf | None = None, *, states_facts: bool = True) -> Module:
    """Generate the module of a plan. The output is deterministic.

    If `place` is given, libraries are loaded from their own modules. Raises `ForbiddenSyntax`,
    which indicates a bug in this package, instead of returning code that is not on the allowlist.
    """
    lowered = view(plan, place, states_facts=states_facts)
    return Module(_render(lowered.view), lowered.tests)


def emit_library(library: m.Library, place: LibraryPathOf) -> str:
    """Generate the module of a library."""
    return _render(view_library(library, place))


def _render(view: ModuleView) -> str:
    text = _template().render(module=view)
    require_allowed(text)
    return text


@cache
def _template() -> Template:
    text = resources.files("planc.emit").joinpath("templates/module.py.jinja").read_text("utf-8")
    environment = Environment(
        trim_blocks=True,
        lstrip_blocks=True,
        keep_trailing_newline=True,
        undefined=StrictUndefined,
        autoescape=False,
    )
    return environment.from_string(text, {"tool_directives": TOOL_DIRECTIVES})
