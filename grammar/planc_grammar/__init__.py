"""The grammar of plans, and the generators of its reference pages and editor grammars."""
