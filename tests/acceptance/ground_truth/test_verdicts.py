"""Every family of the ground truth with a fixed seed, and completeness checks of the suite."""

import pytest

from planc.source import SourceFile
from planc.syntax import nodes, parse
from planc.syntax.traversal import walk
from planc.vocabulary import MEASURES
from planc.vocabulary.expectations import HISTORY_PROPERTIES, NO_LOST_WRITES, WINDOWS

from .families import FAMILIES
from .grid import Truth, cells, compare
from .model import Cell

pytestmark = pytest.mark.process

SEED, SHAPES = 0, 2
LARGE = {"isolation", "register", "replicated", "sequential", "windows"}
"""The families with so many behaviours that CI has time for only one shape of each."""
MOST_INCONCLUSIVE = 1 / 3
"""The largest share of broken expectations that may be inconclusive instead of failed."""


def comparisons(family, behaviour, project, whole):
    """Run the cells of a behaviour. Unless `whole`, stop at the first that catches its defect."""
    for cell in cells(family, behaviour, SEED, 1 if family.name in LARGE else SHAPES):
        found = compare(cell, project)
        yield from found
        if not whole and {each.result for each in found if each.truth is Truth.BROKEN} == {
            "failed"
        }:
            return


@pytest.mark.parametrize(
    "whole", [False, pytest.param(True, marks=pytest.mark.nightly)], ids=["until caught", "whole"]
)
@pytest.mark.parametrize(
    "family",
    [
        pytest.param(family, id=name, marks=[] if family.backend == "sim" else pytest.mark.quiet)
        for name, family in FAMILIES.items()
    ],
)
def test_no_verdict_contradicts_the_truth(family, whole, tmp_path):
    # One defect of each family always runs whole, which tries an expectation by itself.
    first = next((name for name, each in family.behaviours.items() if each.breaks), None)
    found = {
        behaviour: list(comparisons(family, behaviour, tmp_path, whole or behaviour == first))
        for behaviour in family.behaviours
    }
    if not whole and not is_mostly_conclusive(found):
        # Stopping early leaves out mostly conclusive cells, so only all cells can decide this.
        found = {each: list(comparisons(family, each, tmp_path, True)) for each in found}

    assert [str(each) for results in found.values() for each in results if each.wrong] == []
    broken = {
        behaviour: [each.result for each in results if each.truth is Truth.BROKEN]
        for behaviour, results in found.items()
        if family.behaviours[behaviour].breaks
    }
    assert [behaviour for behaviour, results in broken.items() if not results] == []
    assert is_mostly_conclusive(found)


def is_mostly_conclusive(found):
    verdicts = [e.result for results in found.values() for e in results if e.truth is Truth.BROKEN]
    return verdicts.count("inconclusive") <= MOST_INCONCLUSIVE * len(verdicts)


def words_of(family, text):
    """Return the measures, properties and windows that an expectation uses."""
    cell = Cell(family, "healthy", family.all_shapes()[0], SEED, only=text)
    tree, diagnostics = parse(SourceFile("cell.plan", cell.plan()))
    assert not diagnostics
    fields = {nodes.Measure: "name", nodes.Window: "kind", nodes.ExpectHistory: "property"}
    return {getattr(node, fields[type(node)]) for node in walk(tree) if type(node) in fields}


def test_every_vocabulary_entry_has_a_defect_that_breaks_it_and_a_healthy_run():
    broken, healthy = set(), set()
    for family in FAMILIES.values():
        for text, quality in family.rows():
            words = words_of(family, text)
            if any(quality in each.breaks.split() for each in family.behaviours.values()):
                broken |= words
            if "healthy" in family.behaviours:
                healthy |= words

    vocabulary = {*MEASURES, *HISTORY_PROPERTIES, NO_LOST_WRITES, *WINDOWS}
    assert vocabulary - broken == set()
    assert vocabulary - healthy == set()


@pytest.mark.parametrize("family", FAMILIES.values(), ids=FAMILIES)
def test_behaviours_name_only_qualities_of_their_family(family):
    for each in family.behaviours.values():
        named = f"{each.breaks} {each.undefined} {each.unprovable}".split()
        assert set(named) <= family.expectations.keys()
