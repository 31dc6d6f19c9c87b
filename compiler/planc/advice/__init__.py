"""Advice for invalid lines: it finds the form that a line meant, and compiles each suggestion.

    line -> clues -> forms that explain every clue, ranked -> the first that compiles in place

Only a plan with errors imports this package.
"""

from planc.advice.adviser import advise

__all__ = ["advise"]
