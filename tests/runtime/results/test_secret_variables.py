"""Which inherited variables and which parts of a command are secrets."""

import pytest

from planc_host.secret_variables import credentials_in, inherited_secrets


@pytest.mark.parametrize(
    "line",
    [
        "BILLING_SECRET_KEY=<madeUp9052secondValue>",
        "SECRET_KEY_BASE=<correct-horse-battery>",
        "PGPASSWORD=<hunter2>",
        "AUTH_HEADER_VALUE=<x9Yk3LmQ7pZr>",
        "DATABASE=host=db password=<let-me-in>",
        "SENTRY_DSN=https://<0123456789abcdef01>@example.com/1",
        "DEPLOY=<glpat-madeUpMadeUpMadeUpMadeUp>",
        "GOPRIVATE=example.com/shop",
        "AUTH_SERVICE=auth-service",
        "CACHE_KEY=main",
        "OLDPWD=/gone/x8f3k2ab",
        "TOKEN_TTL_MS=86400000",
        "PGPASSWORD=<postgres>",
        "USE_TOKEN=always",
        "PASSWORD_MIN_LENGTH=8",
        "PWD=/gone",
        "COMMIT=5f1e9a0c7b3d2e4f",
    ],
)
def test_only_the_marked_part_of_an_inherited_variable_is_a_secret(line):
    name, _, value = line.replace("<", "").replace(">", "").partition("=")
    marked = line.partition("<")[2].partition(">")[0]

    assert inherited_secrets(((name, value),)) == ({marked} if marked else set())


@pytest.mark.parametrize(
    "command",
    [
        "php artisan jwt:secret",
        "serve --auth http://token:8080/issue --max-token=4096",
        "serve --private-key=./keys/server.pem --password $DB_PASSWORD",
    ],
)
def test_an_ordinary_command_has_no_secret(command):
    assert credentials_in(command) == set()
