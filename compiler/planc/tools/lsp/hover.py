"""Language server support for hover, which describes the name, constant or keyword under the
cursor.
"""

from planc import model as m
from planc.syntax.token_recorder import Token
from planc.tools.keyword_docs import (
    describe_entry,
    describe_fault,
    describe_function,
    describe_keyword,
    describe_measure,
    describe_property,
    describe_unit,
    fenced,
)
from planc.tools.lsp.constant_evaluation import Values, format_constant, scalar
from planc.tools.lsp.document import Document, PositionedChunk
from planc.tools.lsp.lint_diagnostics import describe_rule
from planc.tools.lsp.navigation import symbol_at
from planc.tools.lsp.project_index import Project, ResolvedSymbol
from planc.vocabulary import FAULTS, MEASURES, UNITS
from planc_vocabulary.phrases import first_few

_MAX_DECLARATION_LINES = 12


def hover(project: Project, path: str, offset: int) -> tuple[str, int, int] | None:
    """Return the Markdown for an offset, and the range that it describes."""
    found = symbol_at(project, path, offset)
    if found is not None:
        site, resolved = found
        if text := describe_name(project, site.document, site.positioned, resolved):
            return text, site.start, site.end
    document = project.document(path)
    positioned = document.at(offset)
    token = _word_at(positioned, offset - positioned.start)
    if token is None:
        return None
    text = describe_token(positioned, token)
    return (text, positioned.start + token.start, positioned.start + token.end) if text else None


def _word_at(positioned: PositionedChunk, offset: int) -> Token | None:
    tokens = positioned.chunk.tokens
    return next((each for each in tokens if each.start <= offset <= each.end
                 and each.kind not in ("_NL", "_ROW", "TEXT")), None)  # fmt: skip


# --- names --------------------------------------------------------------------------------------


def describe_name(
    project: Project, document: Document, positioned: PositionedChunk, resolved: ResolvedSymbol
) -> str:
    """Describe the symbol that a name refers to, or return ""."""
    match resolved.kind:
        case "function":
            return describe_function(resolved.name)
        case "backend" | "outcome" | "word" | "field" | "severity" | "stress" | "route" | "hook":
            return ""
        case "rule":
            return describe_rule(resolved.name)
        case "tag" | "cover" | "label":
            return f"{resolved.kind} `{resolved.name}`"
    if ":" in resolved.owner:
        return _local(project, document, positioned, resolved)
    if resolved.owner:
        return _member(project, resolved)
    return _declared(project, resolved)


def _local(
    project: Project, document: Document, positioned: PositionedChunk, resolved: ResolvedSymbol
) -> str:
    start = int(resolved.owner.partition(":")[2])
    local = document.local(positioned, start)
    if local is None:
        return ""
    line = positioned.chunk.source.line(positioned.chunk.source.line_and_column(start)[0]).strip()
    parts = [f"{resolved.kind} `{resolved.name}`", fenced(line)]
    if resolved.kind == "variable" and (
        value := _describe_binding(project, document, positioned, start)
    ):
        parts.append(value)
    return "\n\n".join(parts)


def _describe_binding(
    project: Project, document: Document, positioned: PositionedChunk, start: int
) -> str:
    """Describe the value of a scenario's `let`, if it is known at compile time."""
    found = Values(project, document).scenario(positioned)
    if found:
        for each in m.walk(found[0]):
            if isinstance(each, m.Bind) and each.span.start <= start < each.span.end:
                return "" if each.value is None or each.is_mutable else _describe_value(each.value)
    return ""


def _describe_value(value: m.Expression) -> str:
    text = format_constant(value)
    return f"= {text} ({value.type})" if text else f"a {value.type}" * (value.type != "any")


def _member(project: Project, resolved: ResolvedSymbol) -> str:
    definition = project.defined_at(resolved)
    if definition is None:
        return ""
    document, start, _ = definition
    line = document.source.line(document.source.line_and_column(start)[0]).strip()
    return f"{resolved.kind} of `{resolved.owner}` ({document.path})\n\n{fenced(line)}"


def _declared(project: Project, resolved: ResolvedSymbol) -> str:
    document = project.document(resolved.path)
    found = document.find(resolved.name, resolved.kind)
    if resolved.kind == "alias" or found is None:
        paths = [path for path, alias in project.used(document).items() if alias == resolved.name]
        return f"library `{paths[0]}`" if paths else ""
    parts = [f"{resolved.kind} `{resolved.name}` ({document.path})"]
    if comment := comment_above(document.source.text, found.start):
        parts.append(comment)
    node = found.declaration.node
    text = found.positioned.chunk.text[node.span.start : node.span.end].splitlines()
    more = ["  ..."] if len(text) > _MAX_DECLARATION_LINES else []
    parts.append(fenced("\n".join([*text[:_MAX_DECLARATION_LINES], *more])))
    model = Values(project, document).declaration(resolved.name, resolved.kind)
    if fact := _describe_model(model):
        parts.append(fact)
    return "\n\n".join(parts)


def _describe_model(model: m.Declaration | None) -> str:
    """Describe the properties of a declaration that the compiler has derived."""
    match model:
        case m.Let(value=value):
            return _describe_value(value)
        case m.Cluster(node_names=names) if names:
            return f"nodes: {first_few(names, 8)} ({len(names)})"
        case m.Client(has_over=False, port=str() as port):
            return f"over http on port {port}"
        case m.Workload(rate=m.Rate(start=start)):
            return (
                f"an open loop at {format_constant(start)}"
                if format_constant(start)
                else "an open loop"
            )
        case m.Workload():
            return "a closed loop: each client waits for its response"
    return ""


def comment_above(text: str, start: int) -> str:
    """Return the comment lines directly above the line that contains `start`."""
    lines: list[str] = []
    end = text.rfind("\n", 0, start)
    while end > 0:
        begin = text.rfind("\n", 0, end) + 1
        line = text[begin:end].strip()
        if not line.startswith("#"):
            break
        lines.append(line.lstrip("# "))
        end = begin - 1
    return "\n".join(reversed(lines))


# --- keywords ---


def describe_token(positioned: PositionedChunk, token: Token) -> str:
    """Describe a keyword, a quantity or a history property."""
    if token.kind == "QUANTITY":
        return _quantity(token.text)
    if not token.text[0].isalpha():
        return ""
    statement = _statement_of(positioned, token)
    kinds = [each.kind for each in statement[:2]]
    if kinds in (["EXPLORE", "TOGETHER"], ["XFAIL", "DASHED"]):
        return describe_entry("explore together")
    if statement and token.kind in ("DASHED", "NAME"):
        return describe_property(token.text)
    first = statement[0].text if statement else ""
    if text := _fault(statement, token):
        return text
    if text := _measure(statement, token):
        return text
    return describe_keyword(token.text, first, _block_of(positioned, token))


def _measure(statement: list[Token], token: Token) -> str:
    """Describe the measure or log expectation that a token belongs to."""
    if not any(each.kind == "EXPECT" for each in statement) or token not in statement:
        return ""
    texts, at = [each.text for each in statement], statement.index(token)
    at += token.kind == "PERCENTILE"
    if token.text in (*_METRIC_STATISTICS, "metric") and "metric" in texts[at : at + 3]:
        return describe_measure("metric")
    for name in sorted(MEASURES, key=len, reverse=True):
        name_words = name.split()
        starts = range(max(at - len(name_words) + 1, 0), at + 1)
        if any(texts[start : start + len(name_words)] == name_words for start in starts):
            return describe_measure(name)
    return describe_entry("expect") if texts[2:4] == ["log", "line"] and at < 5 else ""


_METRIC_STATISTICS = ("increase", "rate", "max", "min", "mean")


def _fault(statement: list[Token], token: Token) -> str:
    """Describe the fault that starts with this token."""
    index = statement.index(token) if token in statement else -1
    after = statement[index + 1].text if 0 <= index < len(statement) - 1 else ""
    for kind in (f"{token.text}_{after}", token.text, f"{token.text}_{after}s"):
        if kind in FAULTS and FAULTS[kind].form.startswith(token.text):
            return describe_fault(kind)
    return ""


def _statement_of(positioned: PositionedChunk, token: Token) -> list[Token]:
    found: list[Token] = []
    for each in positioned.chunk.tokens:
        if each.kind in ("_NL", "LBRACE"):
            if each.start > token.start:
                break
            found = []
        else:
            found.append(each)
    return found


def _block_of(positioned: PositionedChunk, token: Token) -> str:
    """Return the kind of the top-level declaration whose body contains a token."""
    item = next((each for each in positioned.chunk.items
                 if each.span.start <= token.start < each.span.end), None)  # fmt: skip
    is_head = item is None or token.start == item.span.start
    return "declaration" if is_head else type(item).__name__.lower()


def _quantity(text: str) -> str:
    digits = text.rstrip("".join(set("".join(UNITS))))
    unit = text[len(digits) :]
    found = UNITS.get(unit)
    if found is None:
        return ""
    try:
        value = float(digits.replace("_", "")) * found.factor
    except ValueError:
        return ""
    normalized = scalar(value, found.type)
    more = (
        f" = {value:.9g} s"
        if found.type == "duration" and normalized == text
        else f" = {normalized}"
    )
    return f"`{text}`{more}: {describe_unit(unit)}"
