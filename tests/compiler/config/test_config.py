"""Loading and validation of planc.yaml."""

import subprocess
import sys
from pathlib import Path

import pytest
import yaml
from hypothesis import given
from hypothesis import strategies as st

from planc.config import Config, ConfigError, find_root
from planc.config.flatten import flatten_config
from planc.config.loader import load_config, read_plain
from planc.config.validation import read
from planc_formats.compose.host_access import allowed_access
from planc_runtime.session.project_settings import read_settings


def load(tmp_path: Path, text: str) -> Config:
    (tmp_path / "planc.yaml").write_text(text, "utf-8")
    return load_config(tmp_path)


def test_a_missing_file_gives_the_defaults(tmp_path: Path) -> None:
    assert vars(load_config(tmp_path)) == vars(Config())
    assert vars(load(tmp_path, "")) == vars(Config())
    assert vars(load(tmp_path, "# only a comment\n")) == vars(Config())


def test_the_yml_extension_and_a_byte_order_mark_are_accepted(tmp_path: Path) -> None:
    (tmp_path / "planc.yml").write_bytes(b"\xef\xbb\xbfbackend: local\r\nlint:\r\n  ignore: []\r\n")

    assert load_config(tmp_path).backend == "local"
    assert flatten_config(tmp_path).values["backend"] == "local"
    assert find_root(tmp_path) == str(tmp_path)

    (tmp_path / "planc.yaml").write_text("backend: sim\n")
    with pytest.raises(ConfigError, match="keep only one"):
        load_config(tmp_path)


def test_lint_settings(tmp_path: Path) -> None:
    lint = load(tmp_path, "lint:\n  ignore: [a, b]\n  plugins: [c]\n").lint
    assert lint == {"select": [], "ignore": ["a", "b"], "plugins": ["c"]}


def test_all_plain_settings(tmp_path: Path) -> None:
    text = "plans: ./specs/\ngenerated: out/py\nreports: r\nbackend: local\n"
    config = load(tmp_path, text + "backends:\n  local: {base: 4}\n")
    assert (config.plans, config.generated, config.reports) == ("specs", "out/py", "r")
    assert (config.backend, config.backends) == ("local", {"local": {"base": 4}})


@pytest.mark.parametrize(
    ("text", "message"),
    [
        ("plan: x", "planc.yaml:1: `plan`: is not a setting; did you mean `plans`?"),
        ("\ncolour: x", "planc.yaml:2: `colour`: is not a setting; the choices are profiles"),
        ("plans: ../x", "must be a directory under the project root, such as `plans`"),
        ("plans: /x", "must be a directory under"),
        ("plans: .", "must be a directory under"),
        ("plans: 3", '`plans`: must be a directory, but is 3; write "3" if that is its name'),
        ("backend: yes", "`backend`: must be a string, but is true"),
        ("plans:", "`plans`: has no value; add one or remove the line"),
        ("backends: [a]", "must map backend names to their settings, but is a list"),
        ("backends: {sim: 3}", "`backends.sim`: must contain settings of this backend"),
        ("[1]", "must contain settings such as"),
        ("backend:\xa0sim\nplans: p", "planc.yaml:1: has the character U+00A0 (no-break space)"),
        ("# a\xa0b\nplans\u200b: p", "planc.yaml:2: has the character U+200B"),
        ("lint:\n\tignore: []", "planc.yaml:2: has the character U+0009 (tab); write a plain"),
        ("# a\xa0b\nplan: p", "planc.yaml:2: `plan`: is not a setting"),
        ("plans: p\nbackend:sim\nreports: r", "planc.yaml:2: is not valid YAML"),
        ('plans: "p\nbackend: sim\n', "planc.yaml:1: is not valid YAML"),
        ('profiles: {ci: {repeat: "2"}}', "but is text; write 2 without quotes"),
        ("plans: [", "planc.yaml:1: is not valid YAML"),
        ("a: b\n c: d", "planc.yaml:2: is not valid YAML: mapping values are not allowed here"),
        ("1: x", "`1`: is not a setting"),
        ("removed: [a]", "must map deleted plans to reasons, such as `plans/old.plan:"),
        ("removed: {/x.plan: y}", "must be a deleted plan or plan directory, such as"),
        ("removed: {a.plan: ''}", "`removed.a.plan`: is empty"),
        ("removed: {a.plan: }", "`removed.a.plan`: has no value"),
        ("gates: 95%", "`gates`: must contain gates, such as `success-rate: 98%`"),
        ("gates: {success-rate: 95}", "`gates.success-rate`: 95 has no unit; write 95%"),
        ("gates: {success-rate: 0.98}", "0.98 has no unit; write 98%"),
        ("gates: {success-rate: 101%}", "`101%` is out of range; write at most 100%"),
        ("gates: {success-rate: high}", "`high` is not a percentage; write one such as 98%"),
        ("gates: {success_rate: 95%}", "is not a gate; did you mean `success-rate`?"),
        ("gates: {weakening: 3}", "`gates.weakening`: must be a string, but is 3"),
        ("profiles: [ci]", "must map profile names to their settings, such as `ci: {repeat: 5}`"),
        ("profiles: {ci: }", "`profiles.ci`: has no value"),
        (
            "profiles:\n  ci:\n    repeats: 5",
            "planc.yaml:3: `profiles.ci.repeats`: is not a profile setting",
        ),
        ("profiles: {ci: {repeats: 5}}", "is not a profile setting; did you mean `repeat`?"),
        ("profiles: {ci: {repeat: 0}}", "must be at least 1, but is 0"),
        ("profiles: {ci: {repeat: 1.5}}", "must be a whole number, but is 1.5"),
        ("profiles: {ci: {repeat: many}}", "must be a whole number, but is `many`"),
        ("profiles: {ci: {coverage: 1}}", "must be true or false, but is 1"),
        ("profiles: {ci: {stretch: 0.5}}", "must be at least 1, but is 0.5"),
        ("profiles: {ci: {gates: {speed: 1%}}}", "`profiles.ci.gates.speed`: is not a gate"),
        ("gates:\n  success-rate: 95%\n  success-rate: 98%", "planc.yaml:3: `success-rate`: ap"),
        (
            "lint: {rules: []}",
            "`lint.rules`: is not a `planc lint` setting; the choices are select, ignore",
        ),
        ("lint: {ignore: x}", "`lint.ignore`: must be a list such as `[a, b]`, but is `x`"),
        ("lint: [x]", "must contain lists of rules, such as `ignore: [RULE]`"),
        ("x: &x\n  y: *x\n", "planc.yaml:1: `x`: is not a setting"),
        ("[" * 3000, "is not valid YAML"),
    ],
)
def test_error_messages(tmp_path: Path, text: str, message: str) -> None:
    with pytest.raises(ConfigError) as caught:
        load(tmp_path, text)
    assert message in str(caught.value)


def test_all_errors_are_reported_in_file_order(tmp_path: Path) -> None:
    text = "backend: 3\nprofiles:\n  ci:\n    repeat: no\n    gate: {}\nplan: x\n"
    with pytest.raises(ConfigError) as caught:
        load(tmp_path, text)
    lines = str(caught.value).splitlines()
    assert [line.split(": ")[:2] for line in lines] == [
        ["planc.yaml:1", "`backend`"],
        ["planc.yaml:4", "`profiles.ci.repeat`"],
        ["planc.yaml:5", "`profiles.ci.gate`"],
        ["planc.yaml:6", "`plan`"],
    ]


PROFILES = """
backend: local
profiles:
  ci: &ci
    backend: sim
    repeat: 5
    processes: 2
    tags: not slow
    stretch: 2
    gates: {success-rate: 98%, weakening: main}
  nightly: *ci
gates:
  success-rate: 99.5%
  inconclusive-rate: 0%
catalogue: ./docs/rows.yaml
"""


def test_profiles_and_gates(tmp_path: Path) -> None:
    for config in (load(tmp_path, PROFILES), load(tmp_path, PROFILES)):
        ci = config.profiles["ci"]
        assert (ci.backend, ci.repeat, ci.processes, ci.tags) == ("sim", 5, 2, "not slow")
        assert (ci.stretch, ci.coverage) == (2, None)
        assert config.profiles["nightly"] == ci
        assert config.gates.success_rate == pytest.approx(0.995)
        both = ci.gates.over(config.gates)
        assert (both.success_rate, both.inconclusive_rate) == (pytest.approx(0.98), 0)
        assert both.weakening == "main"
        assert (config.backend, config.catalogue) == ("local", "docs/rows.yaml")


@pytest.mark.process
def test_a_valid_file_is_not_validated_twice(tmp_path: Path) -> None:
    load(tmp_path, PROFILES)
    script = (
        "import sys; from planc.config.loader import load_config; load_config('.');"
        "print([name for name in ('yaml', 'pydantic') if name in sys.modules])"
    )
    command = [sys.executable, "-c", script]
    done = subprocess.run(command, cwd=tmp_path, capture_output=True, text=True, check=True)
    assert done.stdout == "[]\n"


@pytest.mark.parametrize("kept", ["", "[]", "{}", '{"text": "x", "rules": [], "settings": {}}'])
def test_a_malformed_cache_entry_is_ignored(tmp_path: Path, kept: str) -> None:
    load(tmp_path, PROFILES)
    (tmp_path / ".planc/cache/config").write_text(kept)
    assert load(tmp_path, PROFILES).backend == "local"


def test_a_file_in_a_code_page_is_rejected(tmp_path: Path) -> None:
    (tmp_path / "planc.yaml").write_bytes("backend: local\n# größer".encode("cp1252"))
    with pytest.raises(ConfigError, match=r"planc\.yaml:2: .*save the file as UTF-8"):
        load_config(tmp_path)


@pytest.mark.parametrize("encoding", ["utf-16", "utf-16-le"])
def test_every_reader_of_the_file_accepts_utf16(tmp_path: Path, encoding: str) -> None:
    data = "backend: local\r\ncompose: {allow: [privileged]}\r\n".encode(encoding)
    (tmp_path / "planc.yaml").write_bytes(data)
    assert load_config(tmp_path).backend == "local"
    assert flatten_config(tmp_path).values["backend"] == "local"
    assert read_settings(tmp_path)["backend"] == "local"
    assert allowed_access(data) == ["privileged"]


LINES = st.lists(
    st.builds(
        "{}: {}".format,
        st.sampled_from(["plans", "generated", "reports", "backend", "x"]),
        st.text(st.sampled_from("ab/.-_ #'\"yneo1:"), max_size=6),
    )
)


@given(LINES)
def test_the_fast_path_agrees_with_yaml(lines: list[str]) -> None:
    text = "\n".join(lines)
    plain = read_plain(text)
    if plain is not None:
        assert plain == (yaml.safe_load(text) or {}) == read(text)


@pytest.mark.process
def test_a_plain_file_is_read_without_importing_yaml(tmp_path: Path) -> None:
    (tmp_path / "planc.yaml").write_text("# folders\nplans: plans\nbackend: sim\n")
    script = "import sys; from planc.config.loader import load_config; load_config('.');"
    done = subprocess.run(
        [sys.executable, "-c", script + "print('yaml' in sys.modules)"],
        cwd=tmp_path,
        capture_output=True,
        text=True,
        check=True,
    )
    assert done.stdout == "False\n"


def test_the_root_is_a_marked_directory_or_the_current_one(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    (tmp_path / "a/b/plans").mkdir(parents=True)
    (tmp_path / "elsewhere").mkdir()
    plan = tmp_path / "a/b/plans/x.plan"
    plan.write_text("")
    monkeypatch.chdir(tmp_path / "a/b")
    assert find_root(plan) == str(tmp_path / "a/b")
    monkeypatch.chdir(tmp_path / "elsewhere")
    assert find_root(plan) == str(tmp_path / "a/b/plans")
    (tmp_path / "a/planc.yaml").write_text("")
    assert find_root(plan) == str(tmp_path / "a")
