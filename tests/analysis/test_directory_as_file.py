"""A directory after `file ... from` gets advice that fits a directory."""

from planc.cli.main import main


def test_a_directory_is_named_as_one(tmp_path, monkeypatch, capsys):
    (tmp_path / "app").mkdir()
    (tmp_path / "planc.yaml").touch()
    text = 'library "x"\nservice s {\n  command "s"\n  file "app" from "app"\n}\n'
    (tmp_path / "x.plan").write_text(text)
    monkeypatch.chdir(tmp_path)

    assert main(["check", "x.plan"]) != 0
    assert "`app` is a directory" in "".join(capsys.readouterr())
