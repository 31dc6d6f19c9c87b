"""In-place rewriting of plan files, for `planc fmt` and the option `--fix`."""

from pathlib import Path

from planc.errors import UsageError
from planc.pipeline import Result
from planc_host.atomic_files import write_source
lazy from planc.pipeline.certain_fixes import fixed_texts


def rewrite(path: Path, text: str) -> None:
    """Replace the text of a plan atomically. Raises UsageError if that fails."""
    try:
        write_source(path, text)
    except OSError as error:
        raise UsageError(f"cannot write `{path}`: {error.strerror}") from error


def fix_errors(result: Result) -> list[str]:
    """Apply the certain fixes to the checked files, and return the paths of those that changed."""
    texts = fixed_texts(result.root, [plan.path for plan in result.plans])
    for path, text in texts.items():
        rewrite(Path(result.root, path), text)
    return list(texts)
