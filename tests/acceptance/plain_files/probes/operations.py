"""Single operations on files. Each gets a fresh `Places`, and returns what a program would see."""

import fcntl
import mmap
import os
import shutil
import stat
from functools import partial
from itertools import permutations

from places import FOREIGN, PLACES, listing


def rename_new_file(p, start, end):
    (old := p[start] / "new").write_text("a")
    os.rename(old, p[end] / "moved")
    return old.exists(), (p[end] / "moved").read_text()


def replace_old_file(p, start, end):
    os.replace(p[start] / "file", p[end] / "tree/leaf")
    return listing(p[start]), listing(p[end])


def rename_old_folder(p, start, end):
    os.rename(p[start] / "tree", p[end] / "moved")
    return listing(p[start]), listing(p[end])


def link_and_unlink(p, start, end):
    os.link(p[start] / "file", p[end] / "linked")
    os.unlink(p[start] / "file")
    return listing(p[start]), listing(p[end])


def create(folder):
    (folder / "new").write_text("a")


def append(folder):
    with open(folder / "file", "a") as file:
        file.write("more")


def overwrite(folder):
    (folder / "file").write_text("a")


def truncate(folder):
    os.truncate(folder / "file", 1)


def make_folders(folder):
    (folder / "tree/a/b").mkdir(parents=True)


def remove(folder):
    (folder / "tree/leaf").unlink()


def remove_folder(folder):
    (folder / "empty").rmdir()


def make_symlink(folder):
    (folder / "link").symlink_to("file")


def make_fifo(folder):
    os.mkfifo(folder / "fifo")


def make_hard_link(folder):
    os.link(folder / "file", folder / "twin")
    (folder / "twin").write_text("a")


def rename_file(folder):
    os.rename(folder / "file", folder / "tree/moved")


def rename_folder(folder):
    os.rename(folder / "tree", folder / "moved")


def replace_empty_folder(folder):
    os.rename(folder / "tree", folder / "empty")


def replace_full_folder(folder):
    os.rename(folder / "empty", folder / "tree")


def touch(folder):
    os.utime(folder / "file")


def change_in(p, place, change):
    change(p[place])
    return listing(p[place])


def read_after_write(p, place):
    with open(p[place] / "file") as reader:
        append(p[place])
        return reader.read()


def read_after_overwrite(p, place):
    with open(p[place] / "file") as reader:
        overwrite(p[place])
        return reader.read()


def read_after_removal(p, place):
    with open(p[place] / "file") as reader:
        (p[place] / "file").unlink()
        return reader.read()


def lock_before_write(p, place):
    with open(p[place] / "file") as first, open(p[place] / "file", "a") as second:
        fcntl.flock(first, fcntl.LOCK_EX)
        fcntl.flock(second, fcntl.LOCK_EX | fcntl.LOCK_NB)


def write_through_map(p, place):
    with open(p[place] / "file") as reader, open(p[place] / "file", "r+b") as writer:
        with mmap.mmap(writer.fileno(), 0) as mapped:
            mapped[:1] = b"X"
        return reader.read()


def same_file_after_write(p, place):
    with open(p[place] / "file") as reader:
        append(p[place])
        return os.path.samestat(os.fstat(reader.fileno()), os.stat(p[place] / "file"))


def write_after_rename_of_folder(p, place):
    with open(p[place] / "tree/leaf", "a") as writer:
        rename_folder(p[place])
        writer.write("more")
    return listing(p[place])


def change_mode(p, place):
    os.chmod(p[place] / "file", 0o600)
    return oct(stat.S_IMODE(os.stat(p[place] / "file").st_mode))


def remove_tree(p, place):
    shutil.rmtree(p[place] / "tree")
    return listing(p[place])


def write_after_move(p):
    with open(p["TMPDIR"] / "new", "w") as writer:
        writer.write("before")
        writer.flush()
        os.rename(p["TMPDIR"] / "new", p["data"] / "moved")
        writer.write(" after")
    return listing(p["data"])


def move_keeps_attributes(p):
    os.chmod(p["project"] / "file", 0o640)
    os.utime(p["project"] / "file", (5, 7))
    os.rename(p["project"] / "file", p["home"] / "moved")
    status = os.stat(p["home"] / "moved")
    return status.st_mode, status.st_mtime


def move_symlink(p):
    (p["tmp"] / "link").symlink_to("file")
    os.rename(p["tmp"] / "link", p["data"] / "link")
    return listing(p["data"])


def move_missing_file(p):
    os.rename(p["tmp"] / "missing", p["data"] / "moved")


def move_into_missing_folder(p):
    os.rename(p["tmp"] / "file", p["data"] / "missing/moved")


def refused_move_changes_nothing(p):
    try:
        os.rename(p["project"] / "tree", p["data"] / "tree")
    except OSError as error:
        return error.errno, listing(p["project"]), listing(p["data"])


def move_file_onto_folder(p):
    os.rename(p["tmp"] / "file", p["data"] / "empty")


def link_onto_file(p):
    os.link(p["tmp"] / "file", p["data"] / "file")


def move_by_descriptors(p):
    start, end = (os.open(p[each], os.O_RDONLY) for each in ("project", "data"))
    os.rename("file", "moved", src_dir_fd=start, dst_dir_fd=end)
    os.close(start)
    os.close(end)
    return listing(p["project"]), listing(p["data"])


def move_to_other_file_system(p):
    os.rename(p["data"] / "file", "/dev/shm/planc-never-arrives")


def write_into_closed_folder(p):
    create(p["closed"])


def give_to_stranger(p):
    os.chown(p["data"] / "file", 12345, -1)


MOVES = (rename_new_file, replace_old_file, rename_old_folder, link_and_unlink)
CHANGES = (
    create, append, overwrite, truncate, make_folders, remove, remove_folder, make_symlink,
    make_fifo, make_hard_link, rename_file, rename_folder, replace_empty_folder,
    replace_full_folder, touch,
)  # fmt: skip
WITH_OPEN_FILES = (
    read_after_write, read_after_overwrite, read_after_removal, lock_before_write,
    write_through_map, same_file_after_write, write_after_rename_of_folder, change_mode,
    remove_tree,
)  # fmt: skip
OTHERS = (
    write_after_move, move_keeps_attributes, move_symlink, move_missing_file,
    move_into_missing_folder, refused_move_changes_nothing, move_file_onto_folder, link_onto_file,
    move_by_descriptors, move_to_other_file_system, write_into_closed_folder, give_to_stranger,
)  # fmt: skip

OPERATIONS = {
    **{
        f"{move.__name__} {start} {end}": partial(move, start=start, end=end)
        for move in MOVES
        for start, end in (*permutations(PLACES, 2), ("shared", "data"), ("data", "roots"))
    },
    **{
        f"{change.__name__} {place}": partial(change_in, place=place, change=change)
        for change in CHANGES
        for place in ("project", *FOREIGN)
    },
    **{
        f"{each.__name__} {place}": partial(each, place=place)
        for each in WITH_OPEN_FILES
        for place in ("project", "home")
    },
    **{each.__name__: each for each in OTHERS},
}
