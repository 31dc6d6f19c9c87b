"""The actions `upgrade` and `roll back`, which replace nodes with another version."""

from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass, field
from typing import Any

from planc_runtime.plan.declarations.entities import Service
from planc_runtime.plan.expressions.amount_formatting import duration
from planc_runtime.plan.expressions.expr import Expr, describe
from planc_runtime.plan.location import caller_location
from planc_runtime.plan.statements.actions import Action, Fault, Pick, When


@dataclass(frozen=True, eq=False, slots=True)
class Version:
    """The changes that turn a node's current version into a new one."""

    service: Service | None = None
    image: Any = None
    build: str | None = None
    """The directory of a build context, relative to the project root."""
    env: Mapping[str, Any] = field(default_factory=dict)
    params: Mapping[str, Any] = field(default_factory=dict)
    args: Mapping[str, Any] = field(default_factory=dict)
    """Build arguments."""
    name: Any = None

    def settings(self) -> Iterator[tuple[str, str, Any]]:
        """Yield the keyword, name and value of each setting after `with`."""
        for word, values in (("env", self.env), ("param", self.params), ("arg", self.args)):
            yield from ((word, name, value) for name, value in values.items())

    def describe(self) -> str:
        words = [f"to {self.service.name}"] if self.service else []
        words += [f"to image {describe(self.image)}"] if self.image is not None else []
        words += [f"to build {describe(self.build)}"] if self.build is not None else []
        settings = [f"{word} {name} = {describe(value)}" for word, name, value in self.settings()]
        words += [f"with {', '.join(settings)}"] if settings else []
        return " ".join([*words, *([] if self.name is None else [f"as {describe(self.name)}"])])


@dataclass(frozen=True, eq=False, slots=True)
class Upgrade(Fault):
    version: Version | None = None
    """None for `roll back` and `roll out`."""
    at_once: bool = False

    def describe(self) -> str:
        target = describe(self.targets[0])
        if self.kind == "rollout":
            return f"roll out {target}"
        text = (
            f"upgrade {target} {self.version.describe()}" if self.version else f"roll back {target}"
        )
        text += " all at once" * self.at_once
        return text if self.every is None else f"{text} every {duration(self.every)}"


def version(
    service: Service | None = None,
    *,
    image: Any = None,
    build: str | None = None,
    env: Mapping[str, Any] | None = None,
    params: Mapping[str, Any] | None = None,
    args: Mapping[str, Any] | None = None,
    name: Any = None,
) -> Version:
    """Describe a new version: another service, image or build, and settings that differ."""
    return Version(service, image, build, env or {}, params or {}, args or {}, name)


def upgrade(t: Expr, to: Version, at_once: bool = False, every: Any = None) -> Action:
    """Replace nodes with another version, by default each when the previous one is ready."""
    location = caller_location()
    return Upgrade("upgrade", (t,), every=every, location=location, version=to, at_once=at_once)


def roll_back(t: Expr, at_once: bool = False, every: Any = None) -> Action:
    """Return nodes to the version that they had before their last upgrade."""
    return Upgrade("roll_back", (t,), every=every, location=caller_location(), at_once=at_once)


def rollout(t: Expr) -> Action:
    """Replace all pods of a cluster through their controller, without changing their version."""
    return Upgrade("rollout", (t,), location=caller_location())


def upgrades_in(actions: Sequence[Action]) -> Iterator[Upgrade]:
    """Yield the upgrades among some actions, except those in loops over values."""
    for action in actions:
        match action:
            case Upgrade():
                yield action
            case When():
                yield from upgrades_in((*action.then, *action.otherwise))
            case Pick():
                yield from upgrades_in([*each.actions for each in action.choices])
            case _:
                yield from upgrades_in(getattr(action, "actions", ()))
