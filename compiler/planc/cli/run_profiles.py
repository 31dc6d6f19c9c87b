"""Resolver that fills in the unset options of `planc run` from a named profile in planc.yaml."""

lazy import argparse

from planc.errors import UsageError, suggestion
lazy from planc.cli.arguments import backend_name
lazy from planc.config import Config
lazy from planc.config.schema import Gates, Profile


def choose(config: Config, name: str | None) -> Profile | None:
    """Return the profile of this name. Raises UsageError if there is none."""
    if name is None:
        return None
    profiles = config.profiles
    if name not in profiles:
        hint = f"there are {', '.join(profiles)}" if profiles else "planc.yaml has no `profiles`"
        raise UsageError(f"there is no profile `{name}`", suggestion(name, profiles, hint))
    return profiles[name]


def gates_of(config: Config, profile: Profile | None) -> Gates:
    """Return the project's gates, overridden by those of the profile."""
    return config.gates if profile is None else profile.gates.over(config.gates)


def complete(options: argparse.Namespace, config: Config, profile: Profile | None) -> None:
    """Fill in the options that were not given, from the profile or else from the defaults."""
    gates = gates_of(config, profile)
    profile_defaults = {} if profile is None else {
        "on": profile.backend and backend_name(profile.backend),
        "repeat": profile.repeat,
        "n": profile.processes and str(profile.processes),
        "seed": profile.seed,
        "m": profile.tags,
        "phases": profile.phases,
        "severity": profile.severity,
        "changed_since": profile.changed_since,
        "coverage": profile.coverage,
        "stretch": profile.stretch,
    }  # fmt: skip
    project_defaults = {
        "on": config.backend,
        "repeat": 1,
        # The gate `code-coverage` needs a measurement.
        "coverage": gates.code_coverage is not None,
        "stretch": 1.0,
    }
    for defaults in (profile_defaults, project_defaults):
        for name, value in defaults.items():
            if getattr(options, name) is None:
                setattr(options, name, value)
