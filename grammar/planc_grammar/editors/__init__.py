"""Generators of the TextMate and tree-sitter grammars that editors use to highlight plans.

plan.lark is the only source of keywords. This package derives the keyword roles (`keywords.json`,
read by the Pygments lexer), the TextMate grammar and the tree-sitter grammar from it. A test
regenerates them and compares.

    python -m planc_grammar.editors
"""
