"""`planc diff --accept`, which writes the lines that accept the changes that the gate stops."""

from pathlib import Path

from planc.config import CONFIG, config_path
from planc.errors import UsageError
from planc.tools.diff import Change, Comparison
from planc.tools.diff.render import RenderContext
from planc.tools.diff.render.acceptance_text import config_with, plan_with
from planc.tools.diff.render.markdown import plain
from planc.tools.diff.render.shared_text import accepting_file
from planc_host.atomic_files import write_source
from planc_host.text_files import SAVE_AS_UTF8


def write_acceptances(
    root: Path, comparison: Comparison, context: RenderContext, reason: str
) -> list[str]:
    """Add the lines to their files, and return a note for the user about each file."""
    reason = plain(reason)
    if reason in ("", "REASON"):
        raise UsageError("`--accept` needs a reason", 'say why: --accept "the route has moved"')
    if broken := [each.path for each in comparison.broken if each.side == "current"]:
        raise UsageError(f"{broken[0]} has errors, so nothing is accepted", "run `planc check`")
    by_file: dict[Path, list[Change]] = {}
    for change in comparison.changes:
        if change.is_unproven:
            name = accepting_file(change, context)
            file = Path(config_path(root)) if name == CONFIG else root / name
            by_file.setdefault(file, []).append(change)
    try:
        texts = {file: _extended(file, changes, reason) for file, changes in by_file.items()}
        for file, text in texts.items():
            write_source(file, text)
    except OSError as error:
        message = f"cannot write the acceptances: {error}"
        raise UsageError(message, "make the plans and their folder writable") from error
    notes = [
        f"wrote {file.relative_to(root).as_posix()}; commit it with the change" for file in texts
    ]
    return notes or ["no change needs to be accepted"]


def _extended(file: Path, changes: list[Change], reason: str) -> str:
    try:
        # The file is written back, so it keeps its byte order mark and its line endings.
        original = file.read_bytes().decode("utf-8") if file.exists() else ""
    except UnicodeDecodeError:
        message = f"cannot add lines to {file.name}, because it is not UTF-8 text"
        raise UsageError(message, SAVE_AS_UTF8) from None
    extend = plan_with if file.suffix == ".plan" else config_with
    text = extend(original.replace("\r\n", "\n"), changes, reason)
    if text is None:
        entries = ", ".join(f"{each.name}: REASON" for each in changes)
        raise UsageError(
            f"cannot add lines to {file.name} without changing its layout",
            f"add them yourself: `weaker: {{{entries}}}`",
        )
    return text.replace("\n", "\r\n") if "\r\n" in original else text
