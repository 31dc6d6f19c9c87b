"""Spelling suggestions for "did you mean".

The distance is the optimal string alignment variant of Damerau-Levenshtein. It counts a swap of
adjacent letters as one edit, because that is a common typo. Hyphenated words also match if their
parts are reordered.
"""

from collections.abc import Iterable

from planc_vocabulary.common_prefix import common_prefix_length


def nearest(word: str, known: Iterable[str]) -> str | None:
    """Return the known word closest to `word`, or None if none is close enough.

    Ties go to a word with the same first two letters.
    """
    known = tuple(known)
    limit = 1 if len(word) <= 3 else 2 if len(word) <= 7 else 3
    lowered = word.lower()
    letters = set(lowered)
    best: tuple[int, int, str] | None = None
    for candidate in sorted(set(known)):
        # Each letter that the candidate lacks takes an edit, and counting those is much faster.
        least = max(abs(len(candidate) - len(word)), len(letters.difference(candidate.lower())))
        if least > (best[0] if best else limit):
            continue
        same_prefix = candidate[:2].lower() == lowered[:2]
        found = (distance(lowered, candidate.lower()), -same_prefix, candidate)
        if found[0] <= limit and found[0] < len(word) and (best is None or found < best):
            best = found
    return best[2] if best else _reordered(lowered, known)


def mistyped_keyword(word: str, keywords: Iterable[str]) -> str | None:
    """Return the keyword that is one keystroke away. Two make another word: `median` and `mean`."""
    found = nearest(word, keywords)
    return found if found and distance(word.lower(), found.lower()) <= 1 else None


def _reordered(word: str, known: Iterable[str]) -> str | None:
    """Return a known word with the same parts in another order or form, as in per-sender-order."""
    parts = word.split("-")
    for candidate in sorted(set(known)):
        others = candidate.lower().split("-")
        if 1 < len(parts) == len(others) and all(
            any(_same_stem(part, other) for other in others) for part in parts
        ):
            return candidate
    return None


def _same_stem(part: str, other: str) -> bool:
    return part == other or (len(part) > 3 and (other.startswith(part) or part.startswith(other)))


def did_you_mean(word: str, known: Iterable[str]) -> str:
    """Return "did you mean `x`?", or "" if no known word is close.

    The word itself is never suggested: if it is known, the error has another cause.
    """
    found = nearest(word, (each for each in known if each != word))
    return f"did you mean `{found}`?" if found else ""


def distance(a: str, b: str) -> int:
    # Numbered names differ only at their ends.
    shared = common_prefix_length(a, b)
    a, b = a[shared:], b[shared:]
    second_previous_row: list[int] = []
    previous_row = list(range(len(b) + 1))
    for i, left in enumerate(a, 1):
        row = [i]
        for j, right in enumerate(b, 1):
            cost = min(previous_row[j] + 1, row[j - 1] + 1, previous_row[j - 1] + (left != right))
            if i > 1 and j > 1 and left == b[j - 2] and a[i - 2] == right:
                cost = min(cost, second_previous_row[j - 2] + 1)
            row.append(cost)
        second_previous_row, previous_row = previous_row, row
    return previous_row[-1]
