"""The bundled libraries, which plans import with `use "planc/NAME"`, and their Python code.

The compiler imports this package to find the files, so it must not import anything itself.
"""
