"""The characters that each part of a URL leaves unescaped. Redaction must know the same forms."""

import re
from urllib.parse import quote

_LONE_PERCENT = re.compile(r"%(?![0-9A-Fa-f]{2})")
IN_PATH = "/:@!$&'()*+,;=%"
IN_QUERY = "/:@!$'()*,;?%"
ANYWHERE = IN_PATH + "?#[]"


def percent_encode(text: str, safe: str) -> str:
    return quote(_LONE_PERCENT.sub("%25", text), safe=safe, errors="surrogateescape")
