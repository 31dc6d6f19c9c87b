"""A node finds its changes to real files as it would without the simulator, and they stay apart."""

import sqlite3
import subprocess
import sys

import pytest

CHANGES = {
    "writes": "Path('a').write_text('new'); open('d/b', 'a').write('x'); os.truncate('d/e/c', 1)",
    "removals": "os.unlink('a'); Path('d/b').unlink(); shutil.rmtree('d/e'); os.rmdir('d')",
    "a folder made again": "shutil.rmtree('d'); os.makedirs('d/x'); Path('d/x/y').touch()",
    "a full folder": "os.unlink('d/b'); os.rmdir('d')",
    "renames": "os.unlink('d/b'); os.rename('d', 'moved'); os.replace('a', 'moved/e/c')",
    "a replaced folder": "os.mkdir('x'); os.rename('x', 'd')",
    "copies": "shutil.copytree('d', 'x'); shutil.copy2('a', 'd/b'); shutil.move('x', 'd')",
    "links": "open('to_d/b', 'w').write('1'); open('to_a', 'w').write('2'); os.unlink('to_d')",
    "new links": "os.symlink('d/e', 's'); open('s/../b', 'w').write('1'); open('s/n', 'w')",
    "a link from its disk": "os.symlink(root, data + '/s'); open(data + '/s/a', 'w').write('1')",
    "a hard link": "os.link('a', data + '/h'); open(data + '/h', 'a').write('1')",
    "a move to its disk": "os.rename('d', data + '/d'); os.rename(data + '/d/b', 'back')",
    "modes": "os.chmod('a', 0o600); os.fchmod(os.open('d/b', 0), 0o640); os.utime('d/e/c', (1, 1))",
    "descriptors": "d = os.open('d', 0); os.unlink('b', dir_fd=d); os.mkdir('n', dir_fd=d)",
    "a new directory": "os.mkdir('n'); os.chdir('n'); open('f', 'w').write(os.getcwd()[-6:])",
    "a missing folder": "open('absent/f', 'w')",
    "an existing file": "open('a', 'x')",
    "temporary files": "shutil.move(tempfile.mkstemp()[1], 'a'); tempfile.TemporaryFile(dir='d')",
    "SQLite": "sqlite3.connect('db').executescript('pragma journal_mode=wal; drop table t')",
    "a shelf": "import shelve; s = shelve.open('db-s'); s['k'] = 1; s.close(); shelve.open('db-s')",
    "SQLite by itself": "sqlite3.connect('file:db?vfs=unix', uri=True).execute('drop table t')",
}  # fmt: skip
PROGRAM = """
import gc, os, shutil, sqlite3, tempfile
from pathlib import Path

def act(root, data):
    os.chdir(root)
    try:
        {}
    except OSError as error:
        print(error.errno)
    gc.collect()
    for path in sorted(Path(root).rglob("*")):
        if path.name == "db":
            print(sqlite3.connect(path).execute("select name from sqlite_master").fetchall())
        elif path.is_file() and not path.name.startswith("db-"):
            print(path.relative_to(root), path.stat().st_mode, path.read_bytes())
    print([(sorted(folders), "a" in names) for _, folders, names in os.walk(root)][0])

async def main(node):
    act(node.params["root"], str(node.data))
"""


def make_tree(root):
    (root / "d/e").mkdir(parents=True)
    for name in ("a", "d/b", "d/e/c"):
        (root / name).write_text(f"old {name}")
    (root / "to_a").symlink_to(root / "a")
    (root / "to_d").symlink_to("d")
    database = sqlite3.connect(root / "db")
    database.execute("create table t (x)")
    database.close()
    return root


def state(root):
    stats = {each: each.lstat() for each in root.rglob("*")}
    return {e: (s.st_mode, s.st_mtime_ns, e.is_file() and e.read_bytes()) for e, s in stats.items()}


@pytest.mark.process
@pytest.mark.parametrize("change", CHANGES)
def test_a_node_sees_its_changes_and_the_real_files_stay(stage, tmp_path, change):
    program = PROGRAM.format(CHANGES[change])
    plain, root = make_tree(tmp_path / "plain/root"), make_tree(tmp_path / "users/root")
    script = f"{program}\nact({str(plain)!r}, {str(plain.parent)!r})"
    expected = subprocess.check_output([sys.executable, "-S", "-c", script], text=True)
    before = state(root)

    async def scenario():
        await stage.start("n1", program, params={"root": str(root)})
        return stage.log("n1")

    assert stage.run(scenario) == expected
    assert state(root) == before
    assert not list(tmp_path.glob("run*/sandbox"))
