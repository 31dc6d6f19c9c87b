"""The variables that lead a service to a bundled server, and the login that the server needs."""

import re
from collections.abc import Iterator, Sequence
from dataclasses import replace
from itertools import groupby

from planc.init.service.settings.connection_strings import Connection, Form, Login
from planc.init.service.settings.project_settings import ProjectSettings
from planc.init.service.settings.setting import Origin, Setting, is_blank
from planc.init.service.settings.variable_names import LOCATORS, Part, meaning_of
from planc_vocabulary.products import MYSQL, POSTGRES, Kind, Product, product_named

PASSWORD, DATABASE, _USER = "planc", "app", "app"
_DATA_SOURCE = ("SPRING_DATASOURCE_URL", "SPRING_DATASOURCE_USERNAME", "SPRING_DATASOURCE_PASSWORD")
_OFF_AND_ON = "false/true False/True FALSE/TRUE 0/1 no/yes off/on disable/require"
_IDENTIFIER = re.compile(r"\w[\w.-]{0,31}", re.ASCII)


class DatabaseVariables:
    """The wiring of one of the `wanted` products, whose server has the name `host`.

    If the code has another name built in, the server takes that.
    """

    def __init__(
        self, project: ProjectSettings, product: Product, wanted: Sequence[Product], host: str
    ) -> None:
        self._project, self._product, self.host = project, product, host
        self._is_spring = "spring-boot" in project.dependencies or bool(project.spring.settings)
        self._is_go = (project.root / "go.mod").exists()
        settings = (_with_scheme(each, wanted) for each in project.settings)
        own = [each for each in settings if server_for(each, project, wanted) is product]
        self._built_in = [each for each in project.code.connections if each.product is product]
        self._has_parts = _has_parts(own)
        if self._has_parts:
            own = [e for e in own if _part(e) is not Part.URL or e.is_active or e.connection]
        self._settings = _chosen(own)
        self.guessed: Sequence[str] = ()
        """The conventional names, which are used if the project names no variable for the host."""
        if not any(_part(each) in LOCATORS for each in self._settings):
            self.guessed = () if self._has_parts else self._conventional_names()
            self.host = next(filter(None, (each.peer for each in self._built_in)), host)
        needs_login = any(each.name == _DATA_SOURCE[0] for each in self._settings)
        added = _DATA_SOURCE if needs_login else self.guessed
        self._settings += (Setting(name, "", Origin.CODE, "") for name in added)
        self.login = self._login()

    def variables(self) -> dict[str, str]:
        found: dict[str, str] = {}
        # The form of a value comes from the first mention that has one.
        by_form = sorted(self._settings, key=lambda each: each.is_blank and not each.connection)
        for each in by_form:
            if each.name not in found and (value := self._value(each)) is not None:
                found[each.name] = value
        return {each.name: found[each.name] for each in self._settings if each.name in found}

    def converted(self) -> list[str]:
        """Return the variables whose value was meant for another product."""
        decisive = (e for e in self._settings if e.is_active and _part(e) in (Part.URL, Part.KIND))
        other = (e for e in decisive if self._project.product_of(e) not in (None, self._product))
        return list(dict.fromkeys(each.name for each in other if not each.is_blank))

    def introduced(self) -> list[str]:
        """Return the addresses that the service would not get without the plan."""
        known = {*self.guessed, *(each.name for each in self._settings if each.is_active)}
        return sorted({each.name for each in self._settings if _part(each) in LOCATORS} - known)

    def _conventional_names(self) -> Sequence[str]:
        product = self._product
        if not self._is_spring:
            return product.variables
        return _DATA_SOURCE if product.is_sql else product.spring_variables or product.variables

    def _value(self, setting: Setting) -> str | None:
        product, login = self._product, self.login
        match _part(setting):
            case Part.URL:
                return self._connection(setting).text(self.host, login)
            case Part.HOST | Part.ADDRESS as part:
                has_port = part is Part.ADDRESS or re.search(r":\d+$", setting.value)
                return f"{self.host}:{product.port}" if has_port else self.host
            case Part.PORT:
                return str(product.port)
            case Part.USER:
                return login.user or ""
            case Part.PASSWORD:
                return login.password or ""
            case Part.DATABASE:
                return login.database or product.default_login.database or None
            case Part.TLS_MODE:
                return "disable" if product is POSTGRES else "DISABLED"
            case Part.TLS:
                return _switched(setting.value, is_on=False)
            case Part.SWITCH:
                return _switched(setting.value, is_on=True)
        return self._kind(setting)

    def _connection(self, setting: Setting) -> Connection:
        product, found = self._product, setting.connection
        if found is None:
            is_jdbc = self._is_spring and product.is_sql
            found = Connection(product, f"jdbc:{product.scheme}" if is_jdbc else product.scheme)
            if self._is_go and product is MYSQL:
                found = Connection(product, "", Form.GO_MYSQL, options=(("parseTime", "true"),))
            elif product is POSTGRES and self._needs_asyncpg_scheme():
                found = replace(found, scheme=f"{product.scheme}+{product.async_driver}")
        elif found.product is not product:
            found = found.converted(product)
        elif setting.origin is Origin.PRIVATE:
            found = found.form_only()
        # The usual driver of Go demands TLS by default.
        is_complete = not self._is_go or "sslmode" in dict(found.options)
        return found if is_complete else replace(found, options=(*found.options, ("sslmode", "")))

    def _needs_asyncpg_scheme(self) -> bool:
        """SQLAlchemy takes a plain URL for one of psycopg2."""
        packages = self._project.dependencies.lower()
        uses_alchemy = "sqlalchemy" in packages or "sqlmodel" in packages
        return uses_alchemy and "asyncpg" in packages and "psycopg" not in packages

    def _kind(self, setting: Setting) -> str | None:
        """Return the value of a variable such as `DB_DIALECT`, if it has to be set."""
        product, named = self._product, product_named(setting.value[:100])
        if named is product:
            return None if setting.is_active else setting.value
        is_needed = named is not None or (setting.is_active and setting.is_blank)
        if not product.is_sql or not (is_needed or (self._has_parts and _is_name(setting))):
            return None
        if named is None and _is_name(setting):
            return self.login.database
        if setting.value.startswith("django."):
            return f"django.db.backends.{product.scheme}"
        return product.framework_names.get(setting.name.upper().rpartition("_")[2], product.name)

    def _login(self) -> Login:
        """Prefer what is built into the code for each part that no variable can change."""
        product, default = self._product, self._product.default_login
        if not product.login_parameters:
            return Login(default.user or None, default.password or None)
        parts = {_part(each) for each in self._settings}
        urls = [e for e in self._settings if _part(e) is Part.URL and not self.guessed]
        has_full_url = any(not self._connection(each).scheme.startswith("jdbc:") for each in urls)
        built_in = [each.login for each in self._built_in]
        in_compose = _logins(self._project.compose.servers.get(product, ()))
        fixed, declared = [*built_in, *in_compose], list(_logins(self._settings))

        def is_variable(part: Part) -> bool:
            is_in_url = has_full_url or (part is Part.DATABASE and bool(urls))
            return not self.guessed and (is_in_url or part in parts)

        def first(part: Part) -> str | None:
            logins = [*declared, *fixed] if is_variable(part) else [*fixed, *declared]
            names = (each.user if part is Part.USER else each.database for each in logins)
            return next(
                (e for e in names if e and _IDENTIFIER.fullmatch(e) and not is_blank(e)), None
            )

        database, user = first(Part.DATABASE) or DATABASE, first(Part.USER)
        if not default.user and Part.USER not in parts and not any(e.user for e in built_in):
            return Login(database=database)
        password = PASSWORD
        if "password" in product.login_parameters and not is_variable(Part.PASSWORD):
            of_user = [each for each in fixed if each.user in (user, None)]
            password = next((each.password for each in of_user if each.password), "")
        if not default.user:
            # Such a server gets a user only on request, and cannot create one without a password.
            return Login(user or _USER, password or PASSWORD, database)
        return Login(user or default.user, password, database)


def server_for(
    setting: Setting, project: ProjectSettings, wanted: Sequence[Product]
) -> Product | None:
    """Return the wanted product that a variable should lead to."""
    meaning, product = setting.meaning, project.product_of(setting)
    if meaning is None or product in wanted:
        return product
    # `DATABASE_URL` may lead to any database, but `MYSQL_URL` only to one.
    is_general = meaning_of(setting.name) is not None and meaning.product is None
    if not is_general or (product is not None and not product.is_sql):
        return None
    databases = [each for each in wanted if each.is_sql]
    if product is None:
        databases += (each for each in wanted if each.kind is Kind.DOCUMENTS)
    return next(iter(databases), None)


def _with_scheme(setting: Setting, wanted: Sequence[Product]) -> Setting:
    """Return an empty setting as a URL, if its name stands for one although it does not say so."""
    if not setting.is_blank:
        return setting
    has_sql = any(each.is_sql for each in wanted)
    # `BROKER_URL` leads to a broker if there is one, and `DATABASE` to an SQL database.
    for product in sorted(wanted, key=lambda each: each.kind is not Kind.BROKER):
        if product.kind is Kind.DOCUMENTS and has_sql:
            continue
        if re.fullmatch(product.url_variables, setting.name):
            return replace(setting, value=f"{product.scheme}://localhost/{DATABASE}")
    return setting


def _has_parts(settings: Sequence[Setting]) -> bool:
    """Return whether the code reads a configured user and database, and so needs no URL.

    Without a host it connects to localhost, where the server is too.
    """
    read = {each.name for each in settings if each.origin is Origin.CODE}
    used = [each for each in settings if each.is_active and each.name in read]
    return Part.USER in map(_part, used) and any(map(_is_name, used))


def _is_name(setting: Setting) -> bool:
    return _part(setting) is Part.DATABASE or setting.name.upper() in ("DB", "DATABASE")


def _chosen(settings: Sequence[Setting]) -> list[Setting]:
    """Return the settings to override.

    A further way to connect is left alone, because setting it may switch the service to that way.
    """
    chosen = [each for each in settings if each.is_active]
    for _, tier in groupby((e for e in settings if not e.is_active), key=lambda e: e.origin):
        groups = {each.meaning.group for each in chosen if each.meaning}
        names = {each.name for each in chosen}
        is_located = any(_part(each) in LOCATORS for each in chosen)
        for each in tier:
            completes = (
                each.meaning and each.meaning.group in groups and _part(each) is not Part.URL
            )
            is_in_use = each.connection is not None and each.origin is not Origin.INACTIVE
            if not is_located or completes or is_in_use or each.name in names:
                chosen.append(each)
    return chosen


def _part(setting: Setting) -> Part | None:
    return setting.meaning.part if setting.meaning else None


def _logins(settings: Sequence[Setting]) -> Iterator[Login]:
    fields = {Part.USER: "user", Part.PASSWORD: "password", Part.DATABASE: "database"}
    for each in settings:
        if each.origin is not Origin.PRIVATE:
            if each.connection is not None:
                yield each.connection.login
            elif (part := _part(each)) in fields:
                yield Login(**{fields[part]: each.value})


def _switched(value: str, *, is_on: bool) -> str | None:
    """Return the opposite of a value in its own spelling, or None if it need not change."""
    for words in (each.split("/") for each in _OFF_AND_ON.split()):
        if value == words[not is_on]:
            return words[is_on]
    return None
