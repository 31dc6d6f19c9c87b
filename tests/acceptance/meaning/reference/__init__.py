"""The reference interpreter: docs/reference/meaning.md as a program, with the pages on loads.

It uses only planc's parser. Change it only together with those pages.
"""
