"""The tools for people who write and review plans: `fmt`, `diff`, `show` and `lsp`.

Like the compiler, they never import the runtime and never run the code of a plan.
"""
