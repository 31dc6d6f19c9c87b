"""Connection strings in their usual forms, and their rewriting for another server."""

import re
from dataclasses import dataclass, replace
from enum import Enum, auto
from urllib.parse import quote, unquote

from planc_vocabulary.products import EMBEDDED, MYSQL, POSTGRES, REDIS, Kind, Product, product_named

_MAX_LENGTH = 2000
_URL = re.compile(
    r"(?P<scheme>[a-z][\w+:.-]{0,40})://(?:(?P<user>[^:@/]*)(?::(?P<password>.*))?@)?"
    r"(?P<host>[^/?@]*)(?:/(?P<database>[^?]*))?(?:\?(?P<options>.*))?",
    re.IGNORECASE,
)
_GO_MYSQL = re.compile(
    r"(?P<scheme>mysql://)?(?P<user>[^:@/]*)(?::(?P<password>.*))?@(?:(?:tcp|unix)?\((?P<host>.*)\))?"
    r"/(?P<database>[^?]*)(?:\?(?P<options>.*))?"
)
_PAIR = re.compile(r"(\w+)=('[^']*'|\S*)")
_EMBEDDED = re.compile(r"(?:jdbc:|r2dbc:)?(?:sqlite|h2|hsqldb)[\w+]*(?=:)", re.IGNORECASE)
_OF_THE_SERVER = re.compile(
    r"(?i).*(ssl|tls|cert|socket|password).*|host(addr)?|port|user(name)?|dbname|replicaset"
    r"|auth(source|mechanism)|channel_binding|pgbouncer|options"
)
"""Options that describe the developer's server, and do not hold for another one."""

Options = tuple[tuple[str, str], ...]


class Form(Enum):
    URL = auto()
    GO_MYSQL = auto()
    """`user:password@tcp(host)/database`"""
    PAIRS = auto()
    """`host=... user=...`"""


@dataclass(frozen=True)
class Login:
    """None stands for a part that is not known."""

    user: str | None = None
    password: str | None = None
    database: str | None = None


@dataclass(frozen=True)
class Connection:
    product: Product
    scheme: str
    form: Form = Form.URL
    host: str = ""
    """With its port, if it has one."""
    login: Login = Login()
    options: Options = ()
    bare_end: str | None = None
    """Its empty path if it names no database, because the program may append one."""

    @property
    def is_local(self) -> bool:
        return self.host.partition(":")[0] in ("localhost", "127.0.0.1", "0.0.0.0", "")

    @property
    def peer(self) -> str | None:
        """The host if it is a name without a domain, such as that of a Compose service."""
        name = self.host.partition(":")[0]
        return name if re.fullmatch(r"[a-z][a-z0-9-]{0,40}", name) and not self.is_local else None

    def form_only(self) -> Connection:
        """Return what the driver needs of a private value: its form, its switches and its index."""
        index = self.login.database if self.product is REDIS else None
        options = tuple(
            (name, value if name != "sslmode" else "")
            for name, value in self.options
            if name == "sslmode" or value.lower() in ("true", "false")
        )
        return replace(self, host="", login=Login(database=index), options=options)

    def converted(self, product: Product) -> Connection:
        """Return the same kind of string for another SQL database."""
        wrapper = re.match(r"(jdbc|r2dbc):|", self.scheme)
        scheme = (wrapper[0] if wrapper else "") + product.scheme
        if product.async_driver and re.search(r"\+(aio|async)", self.scheme):
            scheme += f"+{product.async_driver}"
        return Connection(product, scheme)

    def text(self, host: str, login: Login) -> str:
        """Return the string for a server without TLS on the product's usual port."""
        port, user, password = self.product.port, login.user or "", login.password or ""
        database = login.database or ""
        if self.product is REDIS:
            index = self.login.database or ""
            database = index if re.fullmatch(r"\d|1[0-5]", index) else "0"
        options = [each for each in self.options if not _OF_THE_SERVER.fullmatch(each[0])]
        options += [
            each for each in self.options if re.fullmatch(r"(?i)(use)?ssl=false", "=".join(each))
        ]
        if self.product is POSTGRES and "sslmode" in dict(self.options):
            options.append(("sslmode", "disable"))
        if self.form is Form.PAIRS:
            own = {"host": host, "port": port, "user": user, "password": password}
            pairs = (*own.items(), ("dbname", database), *options)
            return " ".join(f"{name}={value}" for name, value in pairs)
        if self.form is Form.GO_MYSQL:
            start = f"{self.scheme}{user}:{password}@tcp({host}:{port})"
        else:
            user, password = quote(user, safe=""), quote(password, safe="")
            credentials = f"{user}:{password}@" if user else ""
            if self.scheme.startswith("jdbc:"):
                credentials = ""
                if "user" in dict(self.options):
                    options += [("user", user), ("password", password)]
            scheme = re.sub(rf"\+srv$|(?<={self.product.scheme})s$", "", self.scheme)
            start = f"{scheme}://{credentials}{host}:{port}"
        query = "&".join(f"{name}={value}" for name, value in options)
        path = f"/{database}" if database else ""
        if self.bare_end is not None and self.product.kind in (Kind.DOCUMENTS, Kind.KEYS):
            path = self.bare_end
        return f"{start}{path}?{query}" if query else start + path


def connection_in(text: str) -> Connection | None:
    """Return the connection that a value describes. Its parts may be placeholders."""
    text = text.strip()
    if len(text) > _MAX_LENGTH:
        return None
    if found := _EMBEDDED.match(text):
        return Connection(EMBEDDED, found[0])
    if (found := _GO_MYSQL.fullmatch(text)) and (found["host"] or "://" not in text):
        return _from_match(MYSQL, Form.GO_MYSQL, found)
    if found := _URL.fullmatch(text):
        product = product_named(found["scheme"])
        return _from_match(product, Form.URL, found) if product else None
    pairs = dict(_PAIR.findall(text))
    if "dbname" in pairs or {"host", "user"} <= pairs.keys():
        login = Login(pairs.get("user"), pairs.get("password"), pairs.get("dbname"))
        return Connection(POSTGRES, "", Form.PAIRS, pairs.get("host", ""), login, (*pairs.items(),))
    return None


def _from_match(product: Product, form: Form, found: re.Match[str]) -> Connection:
    parts = (each.partition("=") for each in (found["options"] or "").split("&"))
    options = {name: value for name, equals, value in parts if equals}
    user, password = (found[name] or options.get(name) for name in ("user", "password"))
    if form is Form.URL:
        user, password = user and unquote(user), password and unquote(password)
    login = Login(user, password, found["database"] or None)
    scheme, host = found["scheme"] or "", found["host"] or ""
    bare_end = {None: "", "": "/"}.get(found["database"])
    return Connection(product, scheme, form, host, login, tuple(options.items()), bare_end)
