"""Text from an application or a project's files, as the messages of `planc init` show it."""


def printable(text: str) -> str:
    """Replace what could end a line or control a terminal: a line break becomes `?`."""
    return "".join(each if each.isprintable() else "?" for each in text)
