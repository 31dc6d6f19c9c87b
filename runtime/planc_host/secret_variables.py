"""The definition of a secret: the places that make a value one.

A value under the name of a credential is a secret, whatever it looks like. Only where the name is
ambiguous, as in `AUTH_SERVICE` or `session_state`, does the value decide.
"""

import math
import os
import re
import unicodedata
from collections import Counter
from collections.abc import Iterable, Iterator, Mapping
from functools import lru_cache

MIN_SECRET_LENGTH = 4
"""A shorter value, such as `1` or `yes`, needs the name of a credential."""
MIN_OTHER_LENGTH = 8
"""The same limit for a value of a dotenv file whose name does not mark it as a secret."""
RECORDED_PREFIX = "RECORDED_"
"""The start of the variables in which `planc init` keeps the private values of a recording."""

SECRET_WORD = (
    r"pass(?:word|wd|phrase)|secret|token|jwt|credential|authorization"
    r"|(?:api|access|private|secret|admin|master|signing|encryption)[_-]?key"
)
"""The words that mark a secret wherever they name a value. Each kind of name below adds its own."""
PASSWORD_FIELD = re.compile(r"(?i)pass(w|phrase|code|\d*\]?$)|pwd|(?<![a-z])(pw|pin)\d*\]?$")
SECRET_FIELD = re.compile(
    rf"{PASSWORD_FIELD.pattern}|{SECRET_WORD}|auth(?!or)|session|[cx]srf|nonce|signature"
)
"""The name of a field or a header of a request. There, `key` usually names a record."""
_SECRET_VARIABLE = re.compile(
    rf"{PASSWORD_FIELD.pattern}|{SECRET_WORD}|auth(?!or)|(pass|pw|keys?)(?![a-z])|salt|private"
    rf"|cookie$|^{RECORDED_PREFIX}"
)
_CREDENTIAL_NAME = re.compile(
    rf"""(?ix) (?: {SECRET_WORD} | pass(?:code)? | pwd | session(?:[_-]?(?:id|key))? | cookie
                 | [cx]srf | nonce | (?<![a-z]) (?: pw | pin | otp | sid | auth ) )
         (?<!bypass) (?<!compass) (?: [_-]? (?: value | key | hash | code | \d+ ) )? \]? $"""
)
"""A name that says what its value is, unlike `token_type` or `PASSWORD_MIN_LENGTH`."""
_SWITCH_NAME = re.compile(r"(?i)(.*[_-])?(use|has|is|no|max|min|skip|allow|require|enable)[_-].*")
_NO_VALUE = re.compile(r"(?i)true|false|yes|no|on|off|none|null|nil|undefined|[01]|\**")
"""What stands under a credential's name if there is none, or if the name is that of a switch."""
CREDENTIAL_IN_TEXT = re.compile(
    rf"""(?ix)
    (?P<name> (?:{SECRET_WORD}|cookie|session[_-]?id|passcode|(?<![a-z])(?:pin|otp))
              \\?["']? \s*+[:=]\s*+ \[?\\?["']? (?:(?:bearer|basic|token)\s++)?
            | \bbearer\s++ | --password\s++ | ://[^/:@\s]{{0,64}}:(?=[^@/\s]{{1,256}}@) )
    (?P<value> (?<=")[^"\s]++(?=") | [^\s"'&,;@}}\]]+ )"""
)
_URL_CREDENTIAL = re.compile(r"://(?:[^/:@\s]*:|(?=\w{16,}@))([^@\s]+)@")
"""A password, or a token in the place of the user."""
TOKEN_FORMATS = {
    "an AWS access key": r"\b(?:AKIA|ASIA)[0-9A-Z]{16}\b",
    "a GitHub token": r"\bgh[pousr]_[A-Za-z0-9]{36,}\b|\bgithub_pat_[A-Za-z0-9_]{50,}\b",
    "a GitLab token": r"\bglpat-[A-Za-z0-9_-]{20,}\b",
    "a Slack token": r"\bxox[abprs]-[A-Za-z0-9-]{10,}\b",
    "a Google API key": r"\bAIza[0-9A-Za-z_-]{35}\b",
    "a Stripe key": r"\b[sr]k_live_[0-9A-Za-z]{16,}\b",
    "a private key": r"-----BEGIN [A-Z ]*PRIVATE KEY-----",
    "a JSON web token": r"\beyJ[A-Za-z0-9_-]{10,}\.eyJ[A-Za-z0-9_-]{10,}\.[A-Za-z0-9_-]{10,}",
}
_TOKEN = re.compile("|".join(TOKEN_FORMATS.values()))
_SESSION_TOKEN = re.compile(r"(?=.*[0-9A-Z])(?=.*[A-Za-z])\S{16,4096}")
_TOKEN_SHAPE = re.compile(r"(?![-+\d.]+x*$)\S{8,8192}")
_PADDED_VALUE = re.compile(r"\d+x{8,}")
"""A large value of a load."""
_MAX_TOKEN_LENGTH = 8192
_SCHEME = re.compile(r"(?i)(bearer|basic|token|jwt|api-?key) +")
_MIN_RANDOM_LENGTH, _MIN_ENTROPY_BITS = 12, 3.0

_ORDINARY = re.compile(
    r"true|false|none|null|(en|dis)abled|production|development|test(ing)?|localhost|standalone"
    r"|postgres(ql)?|password|\d{1,5}|v?\d{1,3}(\.\d{1,3}){1,3}(:\d{1,5})?"
    r"|\d{1,5} ?(ms|s|m|min|h|d)|\d{4}-\d\d-\d\d([T ][\d:.]{5,18}(Z|[+-][\d:]{2,5})?)?",
    re.IGNORECASE,
)
"""Values that logs are full of, such as a port, an address, a duration or a date."""
_SHORT_WORD = re.compile(r"[A-Za-z][a-z]{0,6}|.{0,5}")
"""An inherited value that stays readable under any name, because logs are full of such words."""
_CERTAIN_NAME = re.compile(rf"(?i){SECRET_WORD}|(pass|pwd?|key|salt|auth|pin)$")
_AMOUNT_NAME = re.compile(r"(?i)(.*_)?(port|ttl|timeout|expir\w+|lifetime|age|size|seconds|ms)")
_PLACE_NAME = re.compile(r"(?i)(.*_)?(dir|directory|folder|path|file|root|home|sock)|(old)?pwd")
_DESCRIPTIVE_NAME = re.compile(
    r"(?i)(.*_)?(hosts?|hostname|server|domain|origins?|ur[il]|endpoint|env|environment|mode|level"
    r"|name|db|database|schema|driver|engine|dialect|backend|module|region|tz|zone|timezone|locale"
    r"|type|algorithm|method|provider|prefix|issuer|audience)"
)
_LABEL_NAME = re.compile(r"(?i)(.*_)?(title|description|label|lang|language|user|username|format)")
_PATH = re.compile(r"(~|\.{1,2}|[A-Za-z]:)?[/\\].*")
_LOCATION = re.compile(r"[^\s@]*[^\W\d][./:][^\s@]*|/\S+")
"""The shape of a path, a host name, or a URL without a user."""
_SEPARATORS = re.compile(r"[-_./\\:,+~?&= ]+")
_WORD = re.compile(r"[A-Z]?[a-z]{1,15}([A-Z][a-z]{2,15}){0,2}\d{0,4}|[A-Z]{1,12}\d{0,3}|\d{0,5}")
_SPECIAL_TO_LOADERS = re.compile(r"[#`']|\$\{?\w*\}?|\\(?:x\w\w|u\w{4}|\d{1,3}|.)")
"""What some loader of dotenv files takes for a comment, a quote, a reference or an escape."""

Candidate = tuple[str, bool]
"""A value, and whether its name or its place says that it is a secret."""


@lru_cache(maxsize=4096)
def is_credential_name(name: str) -> bool:
    is_other = _SWITCH_NAME.fullmatch(name) or name in ("PWD", "OLDPWD")
    return bool(_CREDENTIAL_NAME.search(name)) and not is_other


def token_of(value: str) -> str:
    """Return the value of a credential field without a scheme such as `Bearer`, if it has one."""
    token = value.strip()
    if scheme := _SCHEME.match(token):
        token = token[scheme.end() :]
    is_other = _NO_VALUE.fullmatch(token) or _PADDED_VALUE.fullmatch(token)
    return "" if is_other or len(token) > _MAX_TOKEN_LENGTH else token


def credential_of_variable(name: str, value: str) -> set[str]:
    """Return the lines of a value that is a secret by its name alone."""
    if not is_credential_name(name) or (os.path.isabs(value) and os.path.exists(value)):
        return set()
    lines = [each for each in map(token_of, value.splitlines()) if each]
    return {each for each in lines if len(lines) == 1 or len(each) >= MIN_SECRET_LENGTH}


def has_secret_name(name: str, value: str) -> bool:
    # A name such as SALT_ROUNDS has a short number as its value.
    is_short = len(value) < 6 and not PASSWORD_FIELD.search(name)
    is_amount = value.isdecimal() and (is_short or _AMOUNT_NAME.fullmatch(name))
    return bool(_SECRET_VARIABLE.search(name)) and not is_amount


def is_plain(name: str, value: str) -> bool:
    """Return whether a value is plainly no secret. A URL or a path with a random part may be."""
    if _PLACE_NAME.fullmatch(name) and _PATH.fullmatch(value):
        return True
    if len(value) > 1000 or ("=" in value and _SECRET_VARIABLE.search(value)):
        return False
    if not _is_words(value):
        return False
    if _PLACE_NAME.fullmatch(name) or _DESCRIPTIVE_NAME.fullmatch(name):
        return True
    return bool(_LOCATION.fullmatch(value)) and not has_secret_name(name, value)


def looks_random(value: str) -> bool:
    is_mixed = re.search(r"\d", value) and re.search(r"[A-Za-z]", value)
    if len(value) < _MIN_RANDOM_LENGTH or not is_mixed or re.search(r"[\s{}<>]", value):
        return False
    shares = (count / len(value) for count in Counter(value).values())
    return -sum(each * math.log2(each) for each in shares) >= _MIN_ENTROPY_BITS


def looks_like_token(value: str) -> bool:
    """Return whether a text is worth masking although its place is ambiguous.

    Words, as in `token_type: bearer` or "invalid token: expired", would mask ordinary data.
    """
    if not _TOKEN_SHAPE.fullmatch(value) or _ORDINARY.fullmatch(value):
        return False
    return bool(_SESSION_TOKEN.fullmatch(value)) or not _is_words(value)


def credentials_in(text: str) -> set[str]:
    """Return the secrets inside a longer text, such as a URL, a connection string or a command."""
    named = (each for each in CREDENTIAL_IN_TEXT.findall(text) if is_credential(*each))
    return {*filter(_can_be_secret, _URL_CREDENTIAL.findall(text)), *(each for _, each in named)}


def is_credential(name: str, value: str) -> bool:
    """Return whether a match of `CREDENTIAL_IN_TEXT` is a secret wherever its value occurs."""
    # `artisan jwt:secret` names a task, and `http://token:8080` a port.
    is_other = name.endswith(":") and "//" not in name
    is_ordinary = _PATH.fullmatch(value) or _ORDINARY.fullmatch(value)
    return not (is_other or is_ordinary) and _can_be_secret(value)


def _can_be_secret(value: str) -> bool:
    # `${DB_PASSWORD}` and `{node.name}` only refer to a value.
    return _is_distinctive(value) and not value.startswith(("$", "{"))


def candidates_in_file(variables: Mapping[str, str]) -> Iterator[Candidate]:
    for name, value in variables.items():
        if not is_plain(name, value):
            yield value, has_secret_name(name, value)


def credentials_of_variables(variables: Mapping[str, str]) -> set[str]:
    return {each for pair in variables.items() for each in credential_of_variable(*pair)}


def secrets_among(candidates: Iterable[Candidate], public: Iterable[str] = ()) -> set[str]:
    """Return the values to redact. A value that occurs in a `public` text is known anyway."""
    known = "\n".join(public)
    found = set()
    for value, is_secret in candidates:
        # Logs and messages split a text at its line ends.
        for part in filter(None, map(str.strip, value.splitlines())):
            if is_secret or (len(part) >= MIN_OTHER_LENGTH and not part.isdecimal()):
                found.add(part)
            found |= credentials_in(part)
    return {each for each in found if each not in known and _is_distinctive(each)}


def secrets_of_variable(name: str, value: str) -> set[str]:
    """Return what a variable's name or a known format marks as a secret."""
    return secrets_among([(value, True)]) if _is_secret(name, value) else credentials_in(value)


def secrets_of_option(name: str, value: str) -> set[str]:
    """Return the value of `--env NAME=VALUE`, or those of its parts that no plan may contain."""
    if _is_secret(name, value):
        return {value} if _is_distinctive(value) else set()
    parts = [] if _PATH.fullmatch(value) else re.split(r"[/:?&=.@]", value)
    is_random = any(looks_random(each) and not _is_words(each) for each in parts)
    return credentials_in(value) or ({value} if is_random else set())


@lru_cache(maxsize=1)
def inherited_secrets(variables: tuple[tuple[str, str], ...]) -> frozenset[str]:
    """A shell has many unrelated variables, such as `CACHE_KEY=main` or `AUTH_SERVICE=auth-api`."""
    found = credentials_of_variables(dict(variables))
    for name, value in variables:
        for each in secrets_of_variable(name, value):
            is_certain = each != value or _CERTAIN_NAME.search(name)
            if not _SHORT_WORD.fullmatch(each) and (is_certain or not _is_words(each)):
                found.add(each)
    return frozenset(found)


def secrets_in_private_file(name: str, value: str) -> set[str]:
    """Every value counts, except a setting that its name describes, and a port or the like."""
    passwords = (each for each in _URL_CREDENTIAL.findall(value) if not each.startswith(("$", "{")))
    found = {*credential_of_variable(name, value), *passwords}
    if _LABEL_NAME.fullmatch(name) and _is_words(value):
        return found
    if _AMOUNT_NAME.fullmatch(name) and value.isdecimal():
        return found
    # Logs are full of short numbers, so one needs the name of a secret.
    is_secret = has_secret_name(name, value) or not re.fullmatch(r"[-\d.]{,7}", value)
    return found if is_plain(name, value) else found | secrets_among([(value, is_secret)])


def secret_parts(name: str, value: str) -> set[str]:
    """Return the parts of a dotenv value that stay intact however a loader reads the rest."""
    parts = set(_SPECIAL_TO_LOADERS.split(value)) - {value}
    is_named = has_secret_name(name, value)
    # A part such as `admin` or `2027` would mask ordinary data.
    unusual = (each for each in parts if not re.fullmatch(r"[A-Za-z]{,7}|\d{,7}|.{,3}", each))
    kept = (each for each in unusual if is_named or looks_random(each))
    return {secret for each in kept for secret in secrets_in_private_file(name, each)}


def secrets_read_by_plan(name: str, value: str) -> set[str]:
    """A plan takes a value from `env.NAME` in order not to show it, unless it is ordinary."""
    value = value.rstrip("\r\n")
    is_named = _SECRET_VARIABLE.search(name) and not _AMOUNT_NAME.fullmatch(name)
    if len(value) < MIN_SECRET_LENGTH or (_ORDINARY.fullmatch(value) and not is_named):
        return credential_of_variable(name, value)
    return {value, *credentials_in(value)}


def _is_secret(name: str, value: str) -> bool:
    if _TOKEN.search(value):
        return True
    is_named = has_secret_name(name, value) and not is_plain(name, value)
    return is_named and not (os.path.isabs(value) and os.path.exists(value))


def _is_words(value: str) -> bool:
    return all(map(_WORD.fullmatch, _SEPARATORS.split(_with_ascii_letters(value))))


def _with_ascii_letters(value: str) -> str:
    """Replace the letters of other alphabets, so that the patterns of words apply to them."""
    return re.sub(r"[^\0-\x7f]", lambda found: _ascii_letter(found[0]), value)


def _ascii_letter(character: str) -> str:
    category = unicodedata.category(character)
    if category.startswith("M"):
        return ""  # An accent or a vowel sign belongs to the letter before it.
    if category.startswith("L") or character == "\N{REPLACEMENT CHARACTER}":
        return "A" if character.isupper() else "a"
    return " " if category == "Zs" else character


def _is_distinctive(value: str) -> bool:
    return len(value) >= MIN_SECRET_LENGTH and (value.isdecimal() or not _ORDINARY.fullmatch(value))
