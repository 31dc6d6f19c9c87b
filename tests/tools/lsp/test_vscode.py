"""The VS Code extension: its package, and the planc that it starts."""

import shutil
import subprocess
import sys
import zipfile
from pathlib import Path

import pytest

pytestmark = [pytest.mark.system, pytest.mark.deterministic]

FOLDER = Path(__file__).parents[3] / "grammar" / "editors" / "vscode"
INSTALLED = (FOLDER / "node_modules" / "@vscode" / "vsce").is_dir()


WITHOUT_THE_EXTRA = f"""#!{sys.executable}
import sys
from planc.cli.main import main
sys.modules["pygls"] = None
sys.exit(main(sys.argv[1:]))
"""


@pytest.mark.skipif(shutil.which("node") is None, reason="needs Node.js")
def test_a_trusted_workspace_gives_its_planc_and_the_command_for_the_extra(tmp_path: Path) -> None:
    planc = tmp_path / ".venv/bin/planc"
    planc.parent.mkdir(parents=True)
    planc.write_text(WITHOUT_THE_EXTRA)
    planc.chmod(0o755)
    script = Path(__file__).parents[1] / "editors/start_extension.js"
    command = [shutil.which("node"), script, FOLDER / "extension.js", tmp_path]

    done = subprocess.run(command, env={"PATH": "/nowhere"}, capture_output=True, text=True)

    untrusted, not_found, trusted, advice = done.stdout.splitlines()
    assert (untrusted, trusted) == ("started planc", f"started {planc}")
    assert "planc was not found: trust the workspace" in not_found
    assert advice.endswith(f"{sys.executable} -m pip install 'planc[lsp]'")


@pytest.mark.nightly
@pytest.mark.skipif(
    shutil.which("npx") is None or not INSTALLED,
    reason=f"needs npm, and: npm ci --prefix {FOLDER.relative_to(FOLDER.parents[2])}",
)
def test_the_extension_packages(tmp_path: Path) -> None:
    package = tmp_path / "planc.vsix"
    command = ["npx", "vsce", "package", "--allow-missing-repository", "--out", str(package)]
    done = subprocess.run(command, cwd=FOLDER, capture_output=True, text=True)
    assert done.returncode == 0, done.stderr
    names = set(zipfile.ZipFile(package).namelist())
    assert {"extension/extension.js", "extension/syntaxes/plan.tmLanguage.json"} <= names
    assert "extension/node_modules/vscode-languageclient/package.json" in names
