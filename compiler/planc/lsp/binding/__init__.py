"""Name binding: a tree walk that records what each name in a chunk refers to."""

from planc.lsp.binding.declarations import names_of as names_of
