"""Generator of the modules of the bundled libraries, which `make renew` runs."""

from pathlib import Path

from planc.config import Config
from planc.pipeline.build import Build
from planc.pipeline.lint_driver import EditedInputs
from planc_host import bundled_libraries


def modules() -> dict[Path, str]:
    """Return the text of each module by its installed path."""
    folder = bundled_libraries.directory()
    build, found = Build(EditedInputs(folder, {}), None, Config()), {}
    for file in sorted(Path(folder).glob("*.plan")):
        path = bundled_libraries.FOLDER + file.name
        found[Path(bundled_libraries.module_of(path))] = build.plan(path, modules=True).value()[
            "module"
        ]
    return found


if __name__ == "__main__":
    for module, text in modules().items():
        module.write_text(text, "utf-8")
