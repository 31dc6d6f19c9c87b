"""Code generator, which turns the model of a plan into a pytest module.

    model -> calls of planc_runtime.api -> lines -> template

The template only concatenates blocks; all decisions are made in Python. No text of a plan ever
becomes Python source: names come from tables, and everything else is a literal. The entry point is
`module_renderer.emit`.
"""
