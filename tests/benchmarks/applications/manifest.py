"""The applications of the corpus, as their folders describe them."""

from dataclasses import dataclass, field
from pathlib import Path
from typing import Literal

import yaml

Registry = Literal["pypi", "npm", "debian"]
STACKS = Path(__file__).absolute().parent / "stacks"


@dataclass(frozen=True)
class Race:
    """A bug of the published application, which `races.py` shows without planc."""

    reproducer: str
    """The function in `races.py`."""
    harm: str
    table: str
    """The harm and the table are those of the finding's `xfail` line."""
    fix: str | None = None
    """The folder in `fixes` with which the replay of the finding passes."""


@dataclass(frozen=True)
class Application:
    """The content of `application.yaml`, and the folder of that file."""

    folder: Path
    registry: Registry
    packages: list[str]
    """With their versions, in the registry's notation."""
    writes: list[str]
    """What the recording changes, apart from signing up and logging in."""
    then: list[str] = field(default_factory=list)
    """Shell commands that complete the installation, in its folder."""
    races: list[Race] | None = None
    """What overlapping the recorded requests must find. None means that it was not examined."""
    fatal_incidents: list[str] = field(default_factory=list)
    """The lines that its team would delete from the plan, because it is not built for them."""
    decisions: list[str] = field(default_factory=list)
    """The lines that its team would add, for differences that planc leaves to the plan."""

    @property
    def name(self) -> str:
        return self.folder.name

    @property
    def image(self) -> str:
        return f"planc.invalid/{self.name}"


@dataclass(frozen=True)
class Variant:
    """An application as it was published, or with the planted bug in `bugs/BUG`."""

    application: Application
    bug: str | None = None

    @property
    def name(self) -> str:
        return "+".join(filter(None, (self.application.name, self.bug)))

    @property
    def folders(self) -> list[Path]:
        """Return the folders whose files make up the project."""
        stack = self.application.folder
        return [stack, stack / "bugs" / self.bug] if self.bug else [stack]

    @property
    def images(self) -> list[str]:
        files = [path for folder in self.folders for path in folder.glob("compose*.yaml")]
        stacks = [yaml.safe_load(path.read_text())["services"] for path in files]
        return sorted({s["image"] for each in stacks for s in each.values() if "image" in s})


def load_variants() -> dict[str, Variant]:
    variants = []
    for path in sorted(STACKS.glob("*/application.yaml")):
        fields = yaml.safe_load(path.read_text())
        if "races" in fields:
            fields["races"] = [Race(**each) for each in fields["races"]]
        application = Application(path.parent, **fields)
        bugs = sorted(each.name for each in path.parent.glob("bugs/*"))
        variants += [Variant(application, bug) for bug in (None, *bugs)]
    return {each.name: each for each in variants}
