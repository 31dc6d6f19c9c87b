"""The reference interpreter: docs/reference/meaning.md as a program.

It uses only planc's parser. Change it only together with that page.
"""
