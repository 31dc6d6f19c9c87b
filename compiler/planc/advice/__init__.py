"""Advice for invalid lines. It shows a line only if that means the same and compiles in its place.

Otherwise it reports the error as it is, with the forms of the language that share the line's words.

Only a plan with errors imports this package.
"""

from planc.advice.adviser import advise

__all__ = ["advise"]
