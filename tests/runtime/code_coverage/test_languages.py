"""One service in each language, crashed once, against its marks and its language's own tool."""

import json
import os
import re
import shutil
import sys
from pathlib import Path

import pytest
from lxml import etree, html

from planc_runtime.code_coverage import jacoco_installation
from planc_runtime.code_coverage.readers.tools import installed_versions
from support.base_image import import_image
from support.coverage_projects import (
    IN_CI,
    PATH,
    PLAN,
    SCENARIOS,
    SERVICES,
    TRUTH,
    build,
    command_of,
    marks,
    planc,
    ran,
    reported,
    require_tools,
    shell,
    write,
)
from support.docker import python_image, require_engine
from support.ordinary_user import OrdinaryUser

pytestmark = pytest.mark.system

DATA = "reports/shop/scenarios/*/coverage"
NAMES = [
    pytest.param(each, marks=() if each in IN_CI else pytest.mark.nightly) for each in SERVICES
]


def from_lcov(text, root):
    found, file = set(), ""
    for line in text.splitlines():
        if line.startswith("SF:"):
            file = os.path.relpath(root / line[3:], root)
        elif (count := re.fullmatch(r"DA:(\d+),[1-9].*", line)) and not file.startswith(".."):
            found.add((file, int(count[1])))
    return found


def by_coverage_py(root):
    coverage = f"{sys.executable} -m coverage"
    shell(f"{coverage} combine --keep {DATA}/.coverage.* && {coverage} lcov -o own.info", root)
    return from_lcov((root / "own.info").read_text(), root)


def by_go(root):
    shell(
        f"GO111MODULE=off go tool covdata textfmt -i=$(ls -d {DATA}/go | paste -sd,) -o own.out",
        root,
    )
    blocks = re.findall(
        r"shop/(.+):(\d+)\.\d+,(\d+)\.(\d+) \d+ [1-9]", (root / "own.out").read_text()
    )
    # The end of a block is the position after it.
    return {
        (file, n)
        for file, first, last, column in blocks
        for n in range(int(first), int(last) + 1)
        if (n, 1) < (int(last), int(column))
    }


def by_c8(root):
    shell(f"mkdir own && cp {DATA}/nodes/n1/v8/*.json own", root)
    options = "--temp-directory own --exclude reports --reporter text-lcov"
    return from_lcov(shell(f"c8 report {options}", root), root)


def by_jacoco(root):
    data = f"{DATA}/nodes/n1/jacoco/jacoco.exec --classfiles classes"
    shell(f"java -jar {jacoco_installation.find_cli()} report {data} --xml own.xml", root)
    lines = etree.parse(root / "own.xml").xpath("//line[@ci > 0]")
    return {(f"src/shop/{each.getparent().get('name')}", int(each.get("nr"))) for each in lines}


def by_gcov(root):
    found = set()
    for counters in root.glob(f"{DATA}/nodes/n1/gcov/**/*.gcda"):
        shutil.copy(counters, root)
        text = shell(f"gcov --stdout {counters.name}", root)
        found |= {("server.c", int(n)) for n in re.findall(r"^ *\d+\*?: *(\d+):", text, re.M)}
    return found


def llvm_of(root, compiler):
    version = re.search(r"(?:LLVM version:|clang version) (\d+)", shell(compiler, root))[1]
    tools = [*installed_versions("llvm-cov"), *Path.home().glob(".rustup/*/*/lib/*/*/bin/llvm-cov")]
    for tool in tools:
        if f"version {version}." in shell(f"{tool} --version", root):
            return str(tool)
    return pytest.skip(f"llvm-cov {version} is missing")


def by_llvm(root, compiler):
    cov = llvm_of(root, compiler)
    profiles = f"$(find {DATA}/nodes/n1/llvm -type f -size +0)"
    shell(f"{cov.replace('llvm-cov', 'llvm-profdata')} merge {profiles} -o own.profdata", root)
    return from_lcov(
        shell(f"{cov} export -format=lcov -instr-profile=own.profdata server", root), root
    )


OWN_TOOLS = {
    "python": by_coverage_py,
    "go": by_go,
    "typescript": by_c8,
    "java": by_jacoco,
    "gcc": by_gcov,
    "g++": by_gcov,
    "clang": lambda root: by_llvm(root, "clang --version"),
    "rust": lambda root: by_llvm(root, "rustc -vV"),
}


def project(name, root):
    build(name, root)
    if name == "java" and not (jacoco_installation.find_agent() and jacoco_installation.find_cli()):
        pytest.skip(jacoco_installation.INSTALL)
    if name == "rust":
        llvm_of(root, "rustc -vV")
    return root


@pytest.mark.parametrize(
    "name",
    # g++ has the same counters as gcc.
    [pytest.param(each, marks=[pytest.mark.nightly] * (each == "g++")) for each in SERVICES],
)
def test_a_process_that_crashes(name, tmp_path):
    root = project(name, tmp_path / "a shop")
    command = command_of(name, f"'{root}'")
    write(root, {"plans/shop.plan": PLAN % (command, SCENARIOS)})
    if name == "go":  # The Go on the PATH can be older than the one that built the program.
        write(root, {"go.mod": "module example.com/shop\n\ngo 1.99\n"})

    status, output = planc(root, "run", "--on", "local", "--coverage")

    assert status == 0, output
    assert not re.search("not measured|lost|outdated", output), output
    assert ran(name, root) == TRUTH
    assert {place for place, hit in reported(root).items() if hit} == OWN_TOOLS[name](root)
    assert reported(root) == {
        (line.getparent().get("path"), int(line.get("lineNumber"))): line.get("covered") == "true"
        for line in etree.parse(root / "reports/_coverage/sonar.xml").iter("lineToCover")
    }
    assert not any("windows" in path for path, _ in reported(root))
    path = marks(name)["before"][0]
    (page,) = (root / "reports/_coverage").glob(f"{Path(path).name.replace('.', '_')}-*.html")
    faults = html.parse(page).xpath("//tr[@class='faults']/td[3]/text()")
    assert re.findall(r"mark: (\w+)", " ".join(faults)) == ["before", "after"]


def image_project(name, root):
    """Build a service into an image that runs it from another path, and as another user."""
    require_engine()
    project(name, root / "app")
    command = command_of(name, "/srv").replace(sys.executable, "python3")
    if name == "python":
        base = python_image()
    else:
        program = command.split('"')[1].split()[0]
        found = None if program.startswith("/") else Path(shutil.which(program)).resolve()
        runtime = [found.parents[1], *Path("/etc").glob("java-*")] if name == "java" else []
        base = import_image(
            f"planc-test/coverage-{name.replace('+', 'x')}:1",
            [str(found or root / "app" / program.removeprefix("/srv/"))],
            paths=runtime,
        )
        command = command.replace(program, str(found or program), 1)
    # gcov finds its notes only where the compiler wrote them.
    notes = f"COPY *.gcno {root}/app/\n" if "gcov" in SERVICES[name].tools else ""
    files = {
        "app/Dockerfile": f"FROM {base}\nCOPY . /srv/\n{notes}USER 4321\n",
        "plans/shop.plan": PLAN % (f'build "../app"\n  {command}', SCENARIOS),
    }
    write(root, files)
    return root


def ran_in_app(name, root):
    lines = reported(root)
    return {mark: lines[f"app/{path}", line] for mark, (path, line) in marks(name).items()}


@pytest.mark.parametrize("name", NAMES)
@pytest.mark.sampled(1)
def test_a_container_that_crashes(name, tmp_path):
    root = image_project(name, tmp_path)

    status, output = planc(root, "run", "--on", "docker", "--coverage")

    assert status == 0, output
    assert not re.search("not measured|lost", output), output
    assert ran_in_app(name, root) == TRUTH


@pytest.mark.parametrize(
    "name", ["gcc", *(pytest.param(e, marks=pytest.mark.nightly) for e in ("typescript", "go"))]
)
def test_containers_need_only_access_to_the_engine(name):
    with OrdinaryUser() as user:
        root = image_project(name, user.home / "project")
        command = ["env", f"PATH={PATH}", sys.executable, "-m", "planc", "run", "--on", "docker"]
        ended = user.run([*command, "--coverage"], root)
        assert ended.returncode == 0, ended.stdout + ended.stderr
        assert ran_in_app(name, root) == TRUTH, ended.stdout
        assert user.foreign_directories() == []


@pytest.mark.nightly
def test_a_program_of_this_host_in_a_container(tmp_path):
    require_engine()
    root = build("go", tmp_path)
    write(root, {"plans/shop.plan": PLAN % (command_of("go", root), SCENARIOS)})

    status, output = planc(root, "run", "--on", "docker", "--coverage")

    assert status == 0, output
    assert ran("go", root) == TRUTH


def test_the_example_of_make_run(tmp_path):
    shutil.copytree(Path(__file__).parents[3] / "plans/counter", tmp_path / "plans/counter")
    require_tools("go")

    status, output = planc(tmp_path, "run", "--on", "local", "--coverage")

    assert status == 0, output
    assert re.search(r"coverage.xml \(8\d.\d % of 26 lines\)", output), output
    # The save before the crash must not give the server time to write its log.
    assert planc(tmp_path, "run", "--on", "local", "--coverage", "--plant", "lazy_log")[0] == 1


def test_diff_cover_sees_a_new_untested_file(tmp_path):
    root = build("go", tmp_path / "repository" / "shop")
    write(root, {"plans/shop.plan": PLAN % (command_of("go", root), SCENARIOS)})
    write(root, {"planc.yaml": "backend: local\n"})
    git = "git -c user.name=a -c user.email=a@example.com"
    shell(f"git init -qb main && git add '*.go' '*.mod' && {git} commit -qm a", root.parent)
    write(root, {"billing/new.go": "package billing\n\nfunc New() int {\n\treturn 1\n}\n"})
    shell(f"git checkout -qb new && git add billing && {git} commit -qm b", root)

    status, output = planc(root, "run", "--coverage", "-k", "calm")
    assert status == 0, output

    for report in ("coverage.xml", "lcov.info"):
        options = "--compare-branch main --format json:diff.json"
        shell(f"diff-cover reports/_coverage/{report} {options}", root)
        files = json.loads((root / "diff.json").read_text())["src_stats"]
        assert {name: sorted(each["violation_lines"]) for name, each in files.items()} == {
            "shop/billing/new.go": [4]
        }
