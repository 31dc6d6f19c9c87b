"""The account of where nodes hang, from the stack traces that are taken after the verdict."""

import asyncio
import os
import posixpath
import re
from collections import Counter
from collections.abc import Iterator, Sequence
from functools import cache, partial
from pathlib import Path

from planc_host.atomic_files import write_atomically
from planc_runtime.checkers.stack_dump_parser import (
    Frame,
    StackTrace,
    omits_virtual_threads,
    parse_stack_traces,
)
from planc_runtime.code_coverage.source_tree import SourceTree, is_third_party
from planc_runtime.engine.nodes.node import ClusterNode
from planc_runtime.engine.scenario_config import ScenarioConfig
from planc_runtime.errors import PlancError
from planc_runtime.interfaces.stack_dumps import DumpsStacks
from planc_vocabulary.source_languages import Language

_SHOWN_TRACES, _SHOWN_FRAMES = 6, 4
_NEEDS = {
    Language.GO: "Go needs its standard error and no handler of SIGABRT",
    Language.JAVA: "Java needs its standard output and no -Xrs",
    Language.PYTHON: "Python needs its standard error and PYTHONFAULTHANDLER=1",
}
_INSTALLED = re.compile(r"/lib(64)?/python\d|@v\d")
"""Python's standard library, and a Go module in the cache."""


async def describe_hangs(nodes: Sequence[ClusterNode], config: ScenarioConfig) -> list[str]:
    """Kill the nodes, and return the lines that say where they were."""
    tree = SourceTree(config.root)
    # The end of one node may release the others, so all are asked at once.
    accounts = await asyncio.gather(*(_account(each, tree, config.folder) for each in nodes))
    return [*each for each in accounts]


async def _account(node: ClusterNode, tree: SourceTree, folder: Path) -> list[str]:
    missing = f"no stack trace of {node.display_name} could be taken"
    if node.external or not isinstance(node.node, DumpsStacks):
        return [f"{missing}: planc asks only the nodes that it runs on `local` and `docker`"]
    if not node.running:
        return [f"{missing}: it no longer runs"]
    file = f"stacks/{node.display_name}.txt"
    try:
        if not (dumps := await node.node.kill_with_stack_traces()):
            return [f"{missing}: it has no Go, Java or Python process"]
        traces = [list(parse_stack_traces(each)) for each in dumps]
        silent = {dump.language for dump, found in zip(dumps, traces, strict=True) if not found}
        needs = "; ".join(_NEEDS[each] for each in sorted(silent))
        if not any(traces):
            return [f"{missing}: {needs}"]
        write_atomically(folder / file, "\n".join(each.text for each in dumps))
    except (OSError, PlancError) as error:
        return [f"{missing}: {error}"]
    lines = list(grouped_stack_traces([*found for found in traces], tree))
    if any(map(omits_virtual_threads, dumps)):
        lines.append(
            "the JVM leaves out its virtual threads; "
            "`jcmd PID Thread.dump_to_file FILE` shows them while the node runs"
        )
    if needs:
        lines.append(f"another process printed no stack trace: {needs}")
    heading = f"where {node.display_name} hangs (all frames are in {file}):"
    return [heading, *(f"  {each}" for each in lines)]


def grouped_stack_traces(traces: Sequence[StackTrace], tree: SourceTree) -> Iterator[str]:
    """Yield the project's frames of each distinct stack trace, the most frequent first."""
    source_of, groups = cache(partial(_source_of, tree)), Counter[StackTrace]()
    for state, frames in traces:
        paths = [source_of(each) for each in frames]
        if own := tuple(e._replace(file=p) for e, p in zip(frames, paths, strict=True) if p):
            callee = "" if paths[0] else f"in {frames[0].function}"
            groups[StackTrace(state or callee, own)] += 1
    if not groups:
        yield "no thread is in the project's code; a suspended coroutine has no thread"
        groups.update(StackTrace(state, _without_scheduler(frames)) for state, frames in traces)
    for (state, frames), count in groups.most_common(_SHOWN_TRACES):
        threads = "1 thread" if count == 1 else f"{count:,} threads"
        yield f"{threads} ({state}):" if state else f"{threads}:"
        yield from (f"  {e.file}:{e.line or '?'}  {e.function}" for e in frames[:_SHOWN_FRAMES])
    if len(groups) > _SHOWN_TRACES:
        yield f"... and {len(groups) - _SHOWN_TRACES:,} more, which are in the log"


def _without_scheduler(frames: tuple[Frame, ...]) -> tuple[Frame, ...]:
    """Every goroutine that waits has the same innermost frames."""
    return tuple(each for each in frames if not each.function.startswith("runtime.")) or frames


def _source_of(tree: SourceTree, frame: Frame) -> str | None:
    """Return the project's file of a frame, which may name a copy or a class."""
    file, path = frame.file, Path(frame.file)
    if path.is_absolute() and os.path.isfile(path):
        return tree.name_of(path) or tree.original_of(file, tree.data(file), ())
    if is_third_party(file) or _INSTALLED.search(file):
        return None
    # The file is in an image, or its path is trimmed. A library may have one of the same name.
    candidates = [each for each in tree.named(path.name) if _may_define(tree.data(each), frame)]
    likely = tree.original_of(file, None, ())
    return likely if likely in candidates else next(iter(candidates), None)


def _may_define(source: bytes, frame: Frame) -> bool:
    text = source.decode("utf-8", "replace")
    if frame.file.endswith(".go"):
        mark = f"package {frame.function.partition('.')[0]}"
    elif frame.file.endswith(".py"):
        mark = "" if frame.function.startswith("<") else f"def {frame.function}"
    else:
        package = posixpath.dirname(frame.file).replace("/", ".")
        mark = package and f"package {package}"
    return frame.line <= text.count("\n") + 1 and bool(re.search(rf"{re.escape(mark)}\b", text))
