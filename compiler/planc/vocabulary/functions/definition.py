"""The declaration of a built-in function, from which its checks, its help and its page are made."""

import re
from dataclasses import dataclass
from inspect import cleandoc

from planc_vocabulary.type_names import TypeName


@dataclass(frozen=True, slots=True)
class FunctionDefinition:
    usage: str
    """A call with placeholders, such as `file(T, PATH)`."""
    parameters: tuple[TypeName, ...]
    """`any` accepts every type."""
    returns: TypeName
    """`any` for functions such as min, max and first, whose result type depends on the
    arguments.
    """
    meaning: str
    """A sentence or two in Markdown. Links are relative to docs/reference."""
    indented_example: str
    """Lines of a scenario, or a client. `tests/acceptance/docs/test_functions.py` runs them."""
    variadic: bool = False
    """Whether the last parameter may be repeated."""
    needs: str = ""
    """"world" if it inspects running nodes, so that it cannot be a declaration's default."""
    fetches: bool = False
    """Whether it asks the nodes, which takes time."""
    by: bool = False
    """Whether `by FIELD` may follow: count(leaders(store) by term)."""
    optional: int = 0
    """The number of last parameters that may be left out."""

    @property
    def names(self) -> tuple[str, ...]:
        """The names by which a call can pass arguments: those of `usage`, in lower case."""
        # The first argument of `range` is its stop if it is the only one.
        return (
            ()
            if self.variadic or self.optional > 1
            else tuple(re.findall(r"\w+", self.usage.lower())[1:])
        )

    @property
    def name(self) -> str:
        return self.usage.partition("(")[0]

    @property
    def summary(self) -> str:
        """The meaning without its links, for a message."""
        return re.sub(r"\[([^]]*)\]\([^)]*\)", r"\1", self.meaning)

    @property
    def example(self) -> str:
        return cleandoc(self.indented_example)
