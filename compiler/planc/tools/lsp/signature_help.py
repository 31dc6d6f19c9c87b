"""LSP signature help, which shows the parameters of the function, operation or fault call at the
cursor.
"""

from dataclasses import dataclass

from planc.syntax import nodes as n
from planc.syntax.token_recorder import Token
from planc.tools.lsp.completion_candidates import operations_of
from planc.tools.lsp.cursor_context import cursor_at
from planc.tools.lsp.document import Document
from planc.tools.lsp.project_index import Project, qualified_name
from planc.vocabulary import FUNCTIONS


@dataclass(frozen=True, slots=True)
class Signature:
    label: str
    parameters: tuple[str, ...]
    active: int


def signature(project: Project, document: Document, offset: int) -> Signature | None:
    """Return the signature of the innermost call around an offset."""
    positioned = document.at(offset)
    cursor = cursor_at(positioned.chunk.text, offset - positioned.start)
    if cursor is None or cursor.text is not None:
        return None
    open_brackets: list[int] = []
    for index, token in enumerate(cursor.statement):
        if token.kind in ("LPAR", "LSQB", "_RECORD"):
            open_brackets.append(index)
        elif token.kind in ("RPAR", "RSQB", "RBRACE") and open_brackets:
            open_brackets.pop()
    if (
        not open_brackets
        or cursor.statement[open_brackets[-1]].kind != "LPAR"
        or open_brackets[-1] == 0
    ):
        return None
    open_paren = open_brackets[-1]
    active = _count_top_level_commas(cursor.statement[open_paren + 1 :])
    return _signature_of_name(project, document, cursor.statement[:open_paren], active)


def _count_top_level_commas(tokens: list[Token]) -> int:
    depth = commas = 0
    for token in tokens:
        depth += token.kind in ("LPAR", "LSQB", "_RECORD")
        depth -= token.kind in ("RPAR", "RSQB", "RBRACE")
        commas += token.kind == "COMMA" and depth == 0
    return commas


def _signature_of_name(
    project: Project, document: Document, tokens: list[Token], active: int
) -> Signature | None:
    name = tokens[-1].text
    if len(tokens) > 2 and tokens[-2].kind == "DOT":
        owner = tokens[-3].text
        for operation_name, _, form in operations_of(project, document, owner):
            if operation_name == name:
                parameter_list = form[form.index("(") + 1 : -1]
                return Signature(form, tuple(filter(None, parameter_list.split(", "))), active)
        name = f"{owner}.{name}"
    if symbol := project.lookup(document, name):
        node = symbol[1].declaration.node
        if isinstance(node, n.FaultDeclaration):
            parameters = tuple(qualified_name(each) for each in node.parameters)
            return Signature(f"{name}({', '.join(parameters)})", parameters, active)
    if function := FUNCTIONS.get(name):
        label = f"{name}({', '.join(function.parameters)}) -> {function.returns}"
        return Signature(label, function.parameters, active)
    return None
