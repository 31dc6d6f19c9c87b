"""The name of a field makes its value a token, and a sentence about tokens has none."""

import json
from random import Random

import pytest

from planc_runtime.clients.issued_tokens import tokens_in, tokens_in_headers

ALPHABETS = ("23456789", "jqxz", "JQXZ-", "jqXZ79_")
TEXTS = (
    '{{"data": [{{"access_token": "{}"}}]}}',
    '{{"token": {{"type": "bearer", "value": "{}"}}}}',
    '{{"pin": "{}", "expires_in": 3600}}',
    "GET /reset?token={}&page=2",
    "issued access_token: {}",
    "Authorization: Bearer {}",
    "login password='{}' failed",
)


@pytest.mark.parametrize("text", TEXTS)
def test_a_field_has_a_token_of_any_shape(text):
    draw = Random(text)
    for length in range(1, 40):
        token = "".join(draw.choices(draw.choice(ALPHABETS), k=length))
        assert set(tokens_in(text.format(token))) == {token}
        assert set(tokens_in_headers({"set-cookie": f"sid={token}; Path=/"})) == {token}


@pytest.mark.parametrize(
    "text",
    [
        "invalid token: expired",
        "error invalid_token: The access token has expired",
        "no token: session.enter failed",
        "token=None password=null",
        "listening on http://token:8080",
        json.dumps({"token_type": "bearer", "session": {"user": "ann"}, "total_tokens": 1500}),
        json.dumps({"errors": {"password": "required"}, "password": ["is too short"]}),
    ],
)
def test_a_sentence_or_a_description_has_none(text):
    assert list(tokens_in(text)) == []
