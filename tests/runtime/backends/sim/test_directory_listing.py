"""Directory listings of a node, through every Python API."""

LOOKS = """
    import glob, os, pathlib

    async def main(node):
        for name in "cab":
            pathlib.Path(name).write_text(name)
        os.mkdir("d")
        pathlib.Path("d/e").touch()
        assert os.listdir() == os.listdir(".") == ["a", "b", "c", "d"]
        assert os.listdir(b".") == [b"a", b"b", b"c", b"d"]
        with os.scandir("d") as found:
            assert [(entry.name, entry.path) for entry in found] == [("e", "d/e")]
        with os.scandir(node.data) as found:
            assert [entry.path for entry in found if entry.is_dir()] == [f"{node.data}/d"]
        assert sorted(map(str, pathlib.Path().glob("*"))) == ["a", "b", "c", "d"]
        assert sorted(map(str, pathlib.Path(".").rglob("e"))) == ["d/e"]
        assert sorted(map(str, pathlib.Path("d").glob("*"))) == ["d/e"]
        assert [path.name for path in pathlib.Path(node.data).glob("d/*")] == ["e"]
        assert glob.glob("d/*") == ["d/e"]
        assert [names for _, _, names in os.walk(".")] == [["a", "b", "c"], ["e"]]
        print("found all")
"""


def test_a_node_finds_its_own_files_in_one_order(stage):
    async def scenario():
        await stage.start("n1", LOOKS)
        return stage.log("n1")

    assert stage.run(scenario) == "found all\n"
