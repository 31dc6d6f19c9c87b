"""Generators of the TextMate and tree-sitter grammars that editors use to highlight plans.

plan.lark is the only source of keywords. This package derives the keyword roles (`keywords.json`,
read by the Pygments lexer), the TextMate grammar and the tree-sitter grammar from it. A test
regenerates them and compares.

    python -m planc_grammar.editors

In `grammar/tree-sitter`, src/scanner.c and the other queries are written by hand. The tests compare
that parser with planc's on all plans, on generated ones, and on the corpus in test/corpus. The
corpus must contain every construct, and `tree-sitter test --update` writes the expected tree for a
new entry. src/parser.c is committed, because editors compile it but do not generate it. It uses ABI
version 14, which older editors also support.
"""
