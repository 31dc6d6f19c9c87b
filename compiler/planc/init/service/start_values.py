"""Values for the variables that example settings leave open, so that the service can start."""

import re
from collections.abc import Collection
from dataclasses import dataclass, field

from planc.init.service.settings.project_settings import ProjectSettings
from planc.init.service.settings.setting import Origin, Setting
from planc_vocabulary.phrases import first_few

_FILLER = "cafe"
"""Valid as hexadecimal and as Base64, and too regular for anyone to take it for a real key."""
_FALLBACK_PORT = "8000"
_PORTS = ("PORT", "APP_PORT", "SERVER_PORT", "HTTP_PORT", "API_PORT")
_OWN_SECRET = re.compile(
    r"((APP|AUTH|NEXTAUTH|BETTER_AUTH|DJANGO|FLASK|CSRF|(ACCESS_|REFRESH_)?TOKEN|ACCESS|REFRESH)_)?"
    r"SECRET(_?KEY(_BASE)?|_TOKEN)?|(APP|HMAC|SIGNING|ENCRYPTION|TOKEN)_KEY|SECURITY_PASSWORD_SALT"
    r"|(\w+_)?(JWT|SESSION|COOKIE)_((?!PUBLIC|PRIVATE)[A-Z]+_){0,2}(SECRET|KEY)"
)
"""A secret that the service makes up itself. One for another service would switch a feature on."""
_CIPHER_KEYS = ("APP_KEY", "ENCRYPTION_KEY")
_FRAMEWORK_MODES = ("NODE_ENV", "FLASK_ENV", "RAILS_ENV", "RACK_ENV")
_MODE = re.compile(r"(\w+_)?ENV(IRONMENT)?")
_AMOUNT = re.compile(r"PORT$|TIME|EXPIR|TTL|SIZE|LIMIT|MAX|ROUNDS")
_MAX_LISTED = 6


@dataclass
class StartValues:
    variables: dict[str, str] = field(default_factory=dict)
    notes: list[str] = field(default_factory=list)
    port: int | None = None


def start_values(project: ProjectSettings, wired: Collection[str]) -> StartValues:
    """Complete the variables that do not lead to a database."""
    found, left = StartValues(), []
    loaded = _loaded(project)
    defaults = {e.name: e.value for e in reversed(project.code.settings) if not e.is_blank}
    for name, each in loaded.items():
        if name in wired:
            continue
        if each.is_blank:
            if (value := _filled(each, defaults.get(name))) is not None:
                found.variables[name] = value
            elif _AMOUNT.search(name) or (each.value and name.endswith(("URL", "URI"))):
                left.append(name)
        elif _MODE.fullmatch(name) and each.value.lower() in ("prod", "production"):
            found.notes.append(_mode(each, found.variables))
        elif each.file != project.dotenv.loaded:
            found.variables[name] = each.value
    for each in project.settings:
        is_known = each.name in loaded or each.name in defaults
        is_read = each.origin is not Origin.INACTIVE and (each.is_blank or not each.is_active)
        if is_read and not is_known and _OWN_SECRET.fullmatch(each.name):
            found.variables[each.name] = _secret(each.name)
    if left:
        listed = first_few(left, _MAX_LISTED)
        found.notes.append(
            f"{loaded[left[0]].file} has no real value for {listed}; "
            "if the service needs one, add --env NAME=VALUE"
        )
    active = {each.name: each.value for each in reversed(project.spring.settings) if each.is_active}
    values = active | {name: each.value for name, each in loaded.items()} | found.variables
    ports = (values.get(name, "") for name in _PORTS)
    found.port = next((int(e) for e in ports if re.fullmatch(r"[1-9]\d{1,4}", e, re.ASCII)), None)
    return found


def _loaded(project: ProjectSettings) -> dict[str, Setting]:
    """Return the variables of the example, even if the plan cannot read it, or else of `.env`."""
    return {
        each.name: each
        for each in project.settings
        if each.origin is Origin.EXAMPLE or (each.is_active and each.file == project.dotenv.loaded)
    }


def _filled(setting: Setting, default: str | None) -> str | None:
    if _OWN_SECRET.fullmatch(setting.name):
        return _secret(setting.name)
    if default is not None:
        return default  # Most programs use their default only if the variable is not set at all.
    if setting.name in _PORTS:
        return _FALLBACK_PORT
    if setting.name in _FRAMEWORK_MODES:
        return "development"
    # A client library rejects a placeholder at once, but an empty address turns it off.
    return "" if setting.value and setting.name.endswith("_DSN") else None


def _secret(name: str) -> str:
    """A cipher needs exactly 32 bytes, and the longest signature at least 64."""
    return _FILLER * (8 if name in _CIPHER_KEYS else 16)


def _mode(setting: Setting, variables: dict[str, str]) -> str:
    """Production often demands HTTPS, but only a framework's other modes have known names."""
    start = f"{setting.file} sets {setting.name} to production"
    if setting.name not in _FRAMEWORK_MODES:
        return f"{start}; if the service then demands HTTPS, add --env {setting.name}=development"
    variables[setting.name] = "development"
    return f"{start}, and the plan to development; to keep it, add --env {setting.name}=production"
