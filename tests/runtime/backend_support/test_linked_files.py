"""A disk fault changes every name of a file in its node, and no name elsewhere."""

from random import Random

from planc_runtime.backend_support.file_damage import damage


def truncate(data, pattern):
    return damage(data, pattern, lambda size, _: 1, Random(0))


def test_links_within_the_node_stay_one_file(tmp_path):
    (data := tmp_path / "data/n1").mkdir(parents=True)
    (own := tmp_path / "own").write_text("mine")
    for name in "ab":
        (data / name).hardlink_to(own)

    truncate(data, "a")

    assert [each.read_text() for each in (own, data / "a", data / "b")] == ["mine", "m", "m"]


def test_a_node_sees_the_damage_of_its_own_open_file(tmp_path):
    (data := tmp_path / "data/n1").mkdir(parents=True)
    (data / "table").write_text("rows")
    (data / "checkpoint").hardlink_to(data / "table")

    with (data / "table").open() as opened:
        truncate(data, "table")
        assert opened.read() == "r"


def test_a_data_directory_that_is_a_link_has_no_files_to_damage(tmp_path):
    (tmp_path / "own").mkdir()
    (tmp_path / "own/file").write_text("mine")
    (tmp_path / "n1").symlink_to("own")

    assert truncate(tmp_path / "n1", "*") == []
