"""Change impact analysis for `planc run --changed-since`, `planc run --watch` and `planc gaps`.

    project files -> file kinds -> static dependencies of each scenario -> executed lines

The analysis parses the code of the systems under test and never imports it.
"""
