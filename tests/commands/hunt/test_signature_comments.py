"""A signature survives its comments, whatever the texts of its checks and steps are."""

from hypothesis import given
from hypothesis import strategies as st

from planc.hunt.findings.failure_signature import Cause, Signature, Symptom
from planc.hunt.findings.signature_comments import (
    heading_lines,
    read_signature,
    scenario_lines,
)
from planc.syntax.printer import comment

PIECES = st.sampled_from(["; how: ", "\\u{3b}", " ", "\n", "# Cause: "]) | st.text(max_size=3)
TEXTS = st.lists(PIECES, max_size=3).map("".join)
SYMPTOMS = st.lists(st.builds(Symptom, TEXTS, TEXTS, TEXTS), min_size=1, max_size=2).map(tuple)
CAUSES = st.builds(Cause, st.sampled_from([(), ("crash", "delays")]), TEXTS, TEXTS)


def saved(lines):
    return [comment(each).rstrip() for each in lines]


@given(st.tuples(TEXTS), SYMPTOMS, SYMPTOMS, CAUSES)
def test_a_signature_is_read_as_it_was_written(services, symptoms, others, cause):
    lead = Signature(services, symptoms, cause)
    for each in (lead, Signature(services, others, cause)):
        assert read_signature(saved(scenario_lines(each, lead)), saved(heading_lines(lead))) == each
