"""Plans against a server of lines: line ends, long replies, file sizes and loops of calls."""

from pathlib import Path

from tests.support.running import ran

SERVER = r"""
import asyncio


async def main(node):
    async def serve(reader, writer):
        count = 0
        while line := await reader.readline():
            count += 1
            if line == b"paragraph\r\n":
                line = await reader.readline()
            replies = {b"list\n": b"a\r\n\r\nEND\r\n", b"count\n": b"%d\n" % count}
            writer.write(replies.get(line, line.hex().encode() + b"\n"))

    await (await asyncio.start_server(serve, node.address, 7000)).serve_forever()
"""
HEAD = r"""plan "Lines"
service app {
  python "lines:main"
  ports  line 7000
  file   "sample" = "é\r\n"
}
client c over tcp on port line {
  ask(s)     line "{s}" returns reply
  up_to(end) line "list" until reply contains end returns reply
}
"""


def run(project: Path, body: str):
    (project / "plans/lines.py").write_text(SERVER)
    (summary,) = ran(project, f'{HEAD}scenario "s" {{\n{body}\n}}\n', "sim")
    return summary


def test_an_unread_line_is_not_the_next_reply(project):
    body = """expect call c.ask("list") has value == "a"
    wait 1s
    expect call c.ask("count") has value == "1"
    """
    summary = run(project, body)
    assert summary.verdict == "passed", summary.because


def test_until_reads_a_whole_reply_and_keeps_the_connection(project):
    body = r"""expect call c.up_to("END") has value == "a\n\nEND"
    expect call c.ask("count") has value == "2"
    """
    summary = run(project, body)
    assert summary.verdict == "passed", summary.because


def test_a_reply_that_stays_incomplete_is_unknown(project):
    assert "ended unknown: timeout" in run(project, 'call c.up_to("MORE")').because


def test_one_line_feed_follows_every_text(project):
    body = r"""expect call c.ask("a") has value == "610a"
    expect call c.ask("a\r") has value == "610d0a"
    expect call c.ask("paragraph\r\n") has value == "0a"
    """
    summary = run(project, body)
    assert summary.verdict == "passed", summary.because


def test_file_size_counts_bytes_and_stays_usable_as_a_name(project):
    summary = run(project, 'let file_size = file_size(app, "sample")\nexpect file_size == 4')
    assert summary.verdict == "passed", summary.because


def test_a_loop_that_timed_out_has_reached_its_body(project):
    body = """let answer = "none so far, and this text makes the head of the loop a long one"
    repeat until answer == "a reply that the server will not give in any round at all" within 1s {
      let said = call c.ask("count")
      set answer = said
    }
    expect ready(app)
    """
    summary = run(project, body)
    assert "did not become true" in summary.because
    assert [each.text for each in summary.not_reached] == ["expect ready(app)"]
