"""The seed of a scenario, and whether it was found with an earlier simulator."""

from planc_runtime.backends.catalog import traits_of
from planc_runtime.engine.options import Options
from planc_runtime.plan.scenario import ScenarioDeclaration
from planc_vocabulary.simulator_versions import CURRENT


def first_seed(declaration: ScenarioDeclaration, options: Options) -> int:
    """Return the seed of the first repetition."""
    return (_saved_seed(declaration) or 0) if options.seed is None else options.seed


def has_earlier_seed(declaration: ScenarioDeclaration, options: Options) -> bool:
    """Return whether the seed of a simulation cannot repeat the run for which it was saved."""
    origin = options.simulator
    # Another seed on the command line is a new run, whatever the plan says of its own.
    if origin is None and first_seed(declaration, options) == _saved_seed(declaration):
        origin = declaration.simulator or declaration.plan.simulator
    return origin not in (None, CURRENT) and traits_of(options.backend).simulated


def _saved_seed(declaration: ScenarioDeclaration) -> int | None:
    return declaration.plan.seed if declaration.seed is None else declaration.seed
