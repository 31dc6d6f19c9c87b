"""Import of other tools' histories: parsing, pairing and checking."""

import codecs
from pathlib import Path

import pytest

from planc_runtime.checkers import HISTORY_CHECKS, Budget
from planc_runtime.history import History, Outcome
from planc_runtime.history.importers.edn import forms
from planc_runtime.history.loader import read_histories

SAMPLES = Path(__file__).parents[4] / "shared" / "cases" / "histories" / "foreign"


def read(tmp_path: Path, text: str | bytes, keyed: bool | None = None) -> History:
    path = tmp_path / "history"
    path.write_bytes(text.encode() if isinstance(text, str) else text)
    return read_histories(path, keyed=keyed)[""]


def verdict(made: History, name: str = "linearizable", **options: object) -> str:
    found = HISTORY_CHECKS[name](made, options=options, budget=Budget(1_000_000))
    return str(found.result)


STALE = """{:process 0, :type :invoke, :f :write, :value 1, :time 1000000000}
{:process 0, :type :ok, :f :write, :value 1, :time 2000000000}
{:process 1, :type :invoke, :f :write, :value 2, :time 3000000000}
{:process :nemesis, :type :info, :f :start, :value nil, :time 3000000000}
{:process 1, :type :ok, :f :write, :value 2, :time 4000000000}
{:process 0, :type :invoke, :f :read, :value nil, :time 5000000000}
{:process 0, :type :ok, :f :read, :value 1, :time 6000000000}
"""


def test_an_invocation_and_its_completion_are_one_operation(tmp_path: Path) -> None:
    first, second, third = read(tmp_path, STALE)
    assert (first.f, first.args, first.invoked, first.completed) == ("write", (1,), 1.0, 2.0)
    assert (third.value, third.outcome, third.process) == (1, Outcome.OK, first.process)
    assert (second.began, second.ended) == (2, 3)


@pytest.mark.parametrize(
    "wrapped",
    [
        STALE,
        "[" + STALE + "]",
        "; by hand\n(" + STALE + ")",
        STALE.replace("{", "#jepsen.history.Op{"),
        STALE.replace("\n", "\r\n"),
        codecs.BOM_UTF8 + STALE.encode(),
        STALE.encode("utf-16"),
    ],
    ids=["lines", "vector", "list", "tagged", "CRLF", "BOM", "UTF-16"],
)
def test_any_encoding_is_read(tmp_path: Path, wrapped: str | bytes) -> None:
    made = read(tmp_path, wrapped)
    assert (len(made), verdict(made)) == (3, "failed")


def test_json_and_logs_give_the_same_history(tmp_path: Path) -> None:
    rows = (
        '{"process":0,"type":"invoke","f":"write","value":1}\n'
        '{"process":0,"type":"ok","f":"write","value":1}\n'
        '{"process":1,"type":"invoke","f":"read"}\n{"process":1,"type":"ok","f":"read","value":7}'
    )
    log = (
        "INFO  jepsen.core - Running test\nINFO  jepsen.util - 0\t:invoke\t:write\t1\n"
        "INFO  jepsen.util - 0\t:ok\t:write\t1\n1\t:invoke\t:read\tnil\n1 :ok :read 7\n"
    )
    array = "[" + rows.replace("\n", ",\n") + "]"
    for text in (rows, array, log):
        made = read(tmp_path, text)
        assert [(o.f, o.args, o.value) for o in made] == [("write", (1,), None), ("read", (), 7)]
        assert verdict(made) == "failed"


def test_what_ended_with_info_or_never_may_have_happened(tmp_path: Path) -> None:
    made = read(
        tmp_path,
        "{:process 0 :type :invoke :f :write :value 1} {:process 0 :type :info :f :write :value 1}"
        "{:process 1 :type :invoke :f :write :value 2}"
        "{:process 2 :type :invoke :f :cas :value [1 2]} {:process 2 :type :fail :f :cas}",
    )
    assert [o.outcome for o in made] == [Outcome.UNKNOWN, Outcome.UNKNOWN, Outcome.FAIL]
    assert made[2].args == (1, 2)


def test_pairs_of_key_and_value_are_inferred_from_the_reads(tmp_path: Path) -> None:
    keyed = (
        "{:process 0 :type :invoke :f :write :value [x 1]}{:process 0 :type :ok :f :write}"
        "{:process 0 :type :invoke :f :cas :value [x [1 2]]}"
        "{:process 0 :type :ok :f :cas :value [x [1 2]]}"
        "{:process 0 :type :invoke :f :read :value [x nil]}"
        "{:process 0 :type :ok :f :read :value [x 2]}"
    )
    made = read(tmp_path, keyed)
    assert [(o.f, o.args) for o in made] == [
        ("write", ("x", 1)),
        ("cas", ("x", 1, 2)),
        ("read", ("x",)),
    ]
    assert verdict(made) == "passed"


def test_an_ambiguous_history_asks_for_the_keyed_option(tmp_path: Path) -> None:
    text = "{:process 0 :type :invoke :f :write :value [3 1]} {:process 0 :type :ok :f :write}"
    with pytest.raises(ValueError, match="pairs of a key and a value"):
        read(tmp_path, text)
    assert read(tmp_path, text, keyed=True)[0].args == (3, 1)
    assert read(tmp_path, text, keyed=False)[0].args == ([3, 1],)


def test_add_is_an_increment_if_reads_return_a_number(tmp_path: Path) -> None:
    text = (
        "{:process 0 :type :invoke :f :add :value 5} {:process 0 :type :ok :f :add :value 5}"
        "{:process 0 :type :invoke :f :read} {:process 0 :type :ok :f :read :value FOUND}"
    )
    assert read(tmp_path, text.replace("FOUND", "5"))[0].f == "increment"
    assert read(tmp_path, text.replace("FOUND", "#{5}"))[0].f == "add"
    for found, wanted in (("5", "passed"), ("6", "failed"), ("#{5}", "passed"), ("[]", "failed")):
        assert verdict(read(tmp_path, text.replace("FOUND", found))) == wanted


def test_steps_are_a_transaction_whatever_it_is_called(tmp_path: Path) -> None:
    text = (
        "{:type :invoke :value [[:append x 1] [:r x]]}{:type :ok :value [[:append x 1] [:r x [1]]]}"
    )
    (made,) = read(tmp_path, text)
    assert (made.f, made.args) == ("txn", ([["append", "x", 1], ["r", "x", None]],))
    assert made.value == [["append", "x", 1], ["r", "x", [1]]]


@pytest.mark.parametrize(
    ("text", "why"),
    [
        ("[{:type :invoke", "it may be truncated"),
        ("[{:type :invoke :f}]", "no value"),
        ("[{:type :start}]", "entry 1 is not an operation"),
        ("{:type :invoke :f :read} 3", "entry 2 is not an operation"),
        ("{:type :info :process :nemesis}", "it contains no operations"),
    ],
)
def test_malformed_input_is_reported(tmp_path: Path, text: str, why: str) -> None:
    with pytest.raises(ValueError, match=why):
        read(tmp_path, text)


def test_edn_as_clojure_writes_it() -> None:
    text = r"""{:a #{1} b (2 3N) "c\"\n" \a :d 1.5M} #_ :gone #_#_ 1 2 ##Inf nil ; rest
    #inst "2020" -4 1e3 1/2"""
    assert list(forms(text)) == [
        {"a": [1], "b": [2, 3], 'c"\n': "a", "d": 1.5},
        "##Inf",
        None,
        "2020",
        -4,
        1000.0,
        "1/2",
    ]


@pytest.mark.parametrize(
    ("name", "wanted", "check"),
    [
        ("knossos-register-bad.edn", "failed", "linearizable"),
        ("elle-lists-paper-example.edn", "failed", "strict-serializable"),
        ("elle-cli-registers.json", "failed", "strict-serializable"),
        ("jepsen-set.edn", "passed", "linearizable"),
        ("porcupine-etcd-002.log", "passed", "linearizable"),
        ("porcupine-kv-bad.txt", "failed", "linearizable"),
    ],
)
def test_the_tools_own_test_files_get_their_expected_verdicts(
    name: str, wanted: str, check: str
) -> None:
    if not (SAMPLES / name).exists():
        pytest.skip("the samples of other projects are not beside this one")
    assert verdict(read_histories(SAMPLES / name)[""], check) == wanted
