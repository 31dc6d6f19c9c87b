"""The coverage model without any process: merging, components, gates and estimates."""

import pytest
from hypothesis import given
from hypothesis import strategies as st
from lxml import etree

from planc.config import ConfigError
from planc.config.validation import read
from planc.execution.gates.code_coverage_gate import code_coverage
from planc.tools.diff.files.config_comparison import Settings, compare
from planc_runtime.code_coverage.line_estimate import estimate_lines
from planc_runtime.code_coverage.readers.go import parse_profile
from planc_runtime.code_coverage.readers.llvm import parse_lcov
from planc_runtime.code_coverage.run_coverage import MeasuredScenario, merge
from planc_runtime.code_coverage.source_tree import SourceTree
from planc_runtime.report import coverage_formats
from planc_runtime.results.coverage_totals import Coverage
from planc_runtime.results.scenario_coverage import (
    FileCoverage,
    Omission,
    OmissionKind,
    ScenarioCoverage,
)
from planc_vocabulary.source_languages import Language
from support.coverage_projects import write


def file(hit, lines=10):
    return FileCoverage(
        lines=set(range(1, lines + 1)), hit=set(range(1, hit + 1)), language=Language.GO
    )


def verdicts(coverage, required):
    return {each.name: each.verdict.label for each in code_coverage(coverage, required)}


SCENARIOS = st.lists(
    st.tuples(
        st.sampled_from("pq"),
        st.booleans(),
        st.dictionaries(
            st.sampled_from(["a.c", "<b> & c.c"]), st.sets(st.integers(1, 6)), min_size=1
        ),
    ),
    min_size=1,
)


@given(SCENARIOS)
def test_merging_is_the_union_of_the_scenarios(tmp_path_factory, drawn):
    def scenario(plan, has_faults, ran):
        files = {
            path: FileCoverage(lines=set(range(1, 7)), hit=hit, language=Language.C)
            for path, hit in ran.items()
        }
        return MeasuredScenario(
            plan, "p.plan", "s", has_faults, ScenarioCoverage(root="", files=files)
        )

    def lines(chosen):
        return {(path, n) for *key, ran in drawn if chosen(*key) for path in ran for n in ran[path]}

    def pairs(by_path):
        return {(path, line) for path, found in by_path.items() for line in found}

    total, plans = merge(SourceTree(tmp_path_factory.mktemp("p")), [scenario(*e) for e in drawn])

    everything = lines(lambda plan, faults: True)
    assert pairs({path: each.hit for path, each in total.files.items()}) == everything
    for key, coverage in plans.items():
        assert coverage.lines.hit == len(lines(lambda plan, faults, key=key: plan == key))
        assert set(coverage.files) == {e for plan, _, ran in drawn if plan == key for e in ran}
    if len({faults for _, faults, _ in drawn}) == 2:
        assert pairs(total.only_with_faults) == everything - lines(lambda plan, faults: not faults)
    else:
        assert total.only_with_faults is None
    from_lcov = parse_lcov(coverage_formats.lcov(total))
    assert pairs({path: each.hit for path, each in from_lcov.items()}) == everything
    hits = etree.fromstring(coverage_formats.cobertura(total).encode()).xpath("//line[@hits=1]")
    assert len(hits) == len(everything)


def test_a_block_that_v8_does_not_list_ran_with_its_line():
    missed = FileCoverage(
        lines={1}, hit={1}, branches={1: {"9": False}}, language=Language.JAVASCRIPT
    )
    missed.add(FileCoverage(lines={1}))
    assert missed.branches == {1: {"9": False}}
    missed.add(FileCoverage(lines={1}, hit={1}))
    assert missed.branches == {1: {"9": True}}


def test_a_line_of_go_ran_if_any_block_on_it_ran():
    found = parse_profile("mode: atomic\nx.com/b.go:3.2,4.9 2 1\nx.com/b.go:4.9,5.2 1 0\n")
    assert (found["x.com/b.go"].lines, found["x.com/b.go"].hit) == ({3, 4, 5}, {3, 4})


def test_each_file_counts_for_its_innermost_component():
    files = {"core/a.go": file(9), "core/gen/b.go": file(0), "core2/c.go": file(5)}
    required = {"core": 0.9, "core/gen": 0.0, ".": 0.7}
    assert verdicts(Coverage(files=files), required) == {
        "code coverage, core": "passed",
        "code coverage, core/gen": "passed",
        "code coverage, other files": "failed",
    }


@pytest.mark.parametrize("share", [0.0, 0.5])
def test_a_misspelled_component_does_not_pass(share):
    (gate,) = code_coverage(Coverage(files={"core/a.go": file(9)}), {"cor": share})
    assert gate.verdict.label == "inconclusive"
    assert "`cor` does not exist" in gate.details[0]


def test_a_failure_explains_the_files_that_no_node_loaded():
    coverage = Coverage(files={"a.py": file(10), "b.py": file(0, 40)}, unloaded={"b.py"})
    (gate,) = code_coverage(coverage, 0.9)
    assert gate.measured == "20 % of 50 lines"
    assert "40 lines are in files that no node loaded" in gate.details[0]
    assert gate.details[1:] == ["b.py: 0 of 40 lines"]


@pytest.mark.parametrize(("hit", "expected"), [(9, "passed"), (1, "inconclusive")])
def test_an_unmeasured_node_of_a_measured_language_can_only_raise_the_figure(hit, expected):
    omission = Omission(kind=OmissionKind.NOT_MEASURED, text="", own_language=Language.GO)
    coverage = Coverage(files={"a.go": file(hit)}, omissions=[omission])
    assert verdicts(coverage, 0.5) == {"code coverage": expected}


@pytest.mark.parametrize(
    ("value", "fix"),
    [
        ("{core: 90}", "for `core`, 90 has no unit; write 90%"),
        ("{}", "is empty"),
        ("{'*': 70%}", "write `.` for all other files"),
        ("{core: 1%, ./core/: 2%}", "`core` appears twice"),
        ("[90%]", "is not a percentage"),
    ],
)
def test_invalid_components(value, fix):
    with pytest.raises(ConfigError) as raised:
        read(f"gates:\n  code-coverage: {value}\n")
    assert str(raised.value).startswith("planc.yaml:2: `gates.code-coverage`")
    assert fix in str(raised.value)


@pytest.mark.parametrize(
    ("old", "new", "expected"),
    [
        (0.7, {"core": 0.9, ".": 0.7}, "stronger"),
        (0.7, {"core": 0.9}, "weaker"),
        (0.7, {"gen": 0.0, ".": 0.7}, "weaker"),
        ({"core": 0.9, ".": 0.7}, 0.7, "weaker"),
        ({"core": 0.7, ".": 0.7}, 0.7, "weaker"),
        ({"core": 0.9}, {"core": 0.9, "core/log": 0.5}, "weaker"),
        ({"core": 0.9}, None, "weaker"),
        (0.7, {".": 0.7}, "neutral"),
    ],
)
def test_planc_diff_compares_components(old, new, expected):
    sides = (Settings({"gates.code-coverage": each} if each else {}) for each in (old, new))
    (change,) = compare(*sides)
    assert change.verdict.name.lower() == expected


def test_copies_are_matched_by_content_and_then_by_path(tmp_path):
    write(tmp_path, {"api/app/main.py": "a", "worker/app/main.py": "a", "old/main.py": "b"})
    tree, hints = SourceTree(tmp_path), [str(tmp_path / "worker")]
    assert tree.original_of("/srv/app/main.py", b"a", hints) == "worker/app/main.py"
    assert tree.original_of("/srv/api/app/main.py", b"a", hints) == "api/app/main.py"
    assert tree.original_of("/srv/app/main.py", b"edited", hints) is None
    assert tree.original_of("/build/main.py", None, hints) is None
    assert tree.original_of("/build/main.py", None, [str(tmp_path / "old")]) == "old/main.py"


def test_a_copy_in_the_results_of_a_later_plan_is_no_source_file(tmp_path):
    write(tmp_path, {"server.js": "a", "reports/later/index.html": ""})
    tree = SourceTree(tmp_path)
    assert tree.named("server.js") == ["server.js"]
    scenario = "reports/later/scenarios/test_a"
    write(tmp_path, {f"{scenario}/summary.json": "", f"{scenario}/data/n1/server.js": "a"})
    assert tree.name_of(tmp_path / scenario / "data/n1/server.js") is None


@pytest.mark.parametrize(
    ("path", "source"),
    [
        ("a.h", "#include <a.h>\nstruct s { int a; };\nint f(void);\nint t[] = { 1 };\n"),
        ("a.cpp", "namespace n {\ntemplate <class T> T f(T a) {\n// no\nreturn a; // yes\n}\n}\n"),
        ("a.rs", "pub struct S(u8);\nimpl S {\nfn f() -> u8 {\n1 // yes\n}\n}\n"),
        ("a.rs", "#[cfg(test)]\nmod tests {\nfn t() {\nrun();\n}\n}\n"),
        (
            "A.java",
            "interface A {\nint f(int a);\n}\nrecord B(int a) {\nint g() {\nreturn a; // yes\n}}",
        ),
        ("a.kt", 'class A(val a: Int) {\r\nfun f() {\r\nprintln("}") // yes\r\n}\r\n}\r\n'),
    ],
)
def test_only_the_bodies_of_functions_are_estimated_as_executable(path, source):
    expected = {number for number, line in enumerate(source.splitlines(), 1) if "// yes" in line}
    assert estimate_lines(path, source.encode()) == expected
