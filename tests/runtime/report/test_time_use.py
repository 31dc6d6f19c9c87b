"""The timeline of a real run's waits and work."""

from lxml import html

from planc_runtime.report import assemble
from planc_runtime.results.time_use import TimeUse


def test_each_kind_has_a_lane_with_its_seconds(leave, reports):
    leave(time_use=TimeUse.of([("building", 0.001), ("starting", 2), ("incidents", 98)]))
    leave(test="test_simulated")
    assemble(reports)

    page = html.parse(str(reports / "consensus/first/index.html"))
    [timeline] = page.xpath("//details[contains(@class, 'time-use')]")
    rows = timeline.xpath(".//tbody/tr")
    assert [row.xpath("td/text()") for row in rows] == [
        ["starting", "2.0 s"],
        ["incidents", "98.0 s"],
    ]
    assert [row.xpath("string(.//path/@d)").count("M") for row in rows] == [2, 98]
