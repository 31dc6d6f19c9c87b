"""Name binding for the language server, which records what each identifier in a plan refers to."""

from planc.tools.lsp.binding.declarations import names_of as names_of
