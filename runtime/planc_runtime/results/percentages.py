"""Formatting of shares, so that the terminal, the reports and the gates show the same figure."""


def percent(share: float) -> str:
    """Format a share as a percentage that is never rounded to exactly 0 % or 100 %."""
    for digits in (1, 2, 3, 6):
        text = f"{share * 100:.{digits}f}"
        if (float(text) == 100) == (share == 1) and (float(text) == 0) == (share == 0):
            break
    return f"{text.rstrip('0').rstrip('.')} %"
