"""The text of a page that is not UTF-8. A browser sends a form back in the page's charset."""

UTF_8 = "utf-8"


class PageText(str):
    """A text that equals the plain string, and knows the charset of its page."""

    charset: str


class FieldValue(PageText):
    """The value of a page's field, which decides the charset of a form that contains it."""


def in_charset(text: str, charset: str, kind: type[PageText] = PageText) -> str:
    if charset == UTF_8:
        return text
    marked = kind(text)
    marked.charset = charset
    return marked


def charset_of(value: object) -> str:
    return value.charset if isinstance(value, PageText) else UTF_8
