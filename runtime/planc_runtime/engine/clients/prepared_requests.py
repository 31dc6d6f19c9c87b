"""Precomputation of the constant parts of requests, to send them faster."""

import re
from collections.abc import Callable
from typing import Any

from planc_runtime.clients import spec
from planc_runtime.clients.http.request import HttpRequest
from planc_runtime.clients.spec import Arguments, HttpTemplate
from planc_runtime.engine.nodes.template_rendering import render_template
from planc_runtime.plan.declarations.requests import NOTHING, Http, ProtocolRequest, Redis
from planc_runtime.plan.expressions.compiled_expr import (
    ExprCompiler,
    Names,
    NotCompilable,
    compile_expr,
)
from planc_runtime.plan.expressions.compound_expr import Text, deep_value
from planc_runtime.plan.expressions.expr import Expr
from planc_runtime.plan.values.scope import Scope, SystemView
from planc_vocabulary.protocols import is_redis_subscription
lazy from planc_runtime.clients.redis.protocol import bulk_string

_PLAIN_VALUE = re.compile(r"[-._~0-9A-Za-z]*")
_PLAIN_LITERAL = re.compile(r"[-._~0-9A-Za-z/?&=:,]*")


def form_of(action: Http, parameters: tuple[str, ...], scope: Scope) -> HttpTemplate | None:
    """Return a prepared request, or None if more than its path and body can vary."""
    constant = (action.method, *action.headers, *action.headers.values())
    if any(isinstance(part, Expr) for part in constant):
        return None
    headers = {name: render_template(value, scope) for name, value in action.headers.items()}
    sample = HttpRequest(str(action.method), "/", headers, has_json=action.json is not NOTHING)
    path, view = action.path, scope.view
    compiler = ExprCompiler()
    try:
        for piece in path.pieces if isinstance(path, Text) else (path,):
            compiler.function(piece)
        body = _body(action, ExprCompiler.of_arguments(parameters))
    except NotCompilable, TypeError, ValueError:
        return None
    return HttpTemplate(
        sample,
        tuple(compiler.used_names),
        _path(path, view),
        body,
    )


def protocol_request_builder(
    action: ProtocolRequest, scope: Scope
) -> Callable[[spec.Scope], spec.ProtocolRequest]:
    """Return a function that evaluates the arguments of a request for some parameters."""

    def compiled(argument: Any) -> Callable[[spec.Scope], Any]:
        if isinstance(argument, Expr):
            return compile_expr(argument, scope.view)[0]
        if isinstance(argument, str) or not argument:
            return lambda _: argument
        return lambda names: deep_value(argument, Scope(names, scope.view))

    arguments = [compiled(each) for each in action.arguments]
    until = None if action.until is None else compiled(action.until)
    return lambda names: spec.ProtocolRequest(
        action.form, tuple([each(names) for each in arguments]), until, action.location
    )


def _path(path: Any, view: SystemView | None) -> Callable[[Names], str]:
    """Return the function that renders a path. It joins pieces that need no percent-encoding."""
    pieces = path.pieces if isinstance(path, Text) else (path,)
    functions = [None if type(each) is str else ExprCompiler().function(each) for each in pieces]
    parts = list(zip(pieces, functions, strict=True))
    is_plain = all(function or _PLAIN_LITERAL.fullmatch(piece) for piece, function in parts)

    def render(names: Names) -> str:
        return render_template(path, Scope(names, view))

    def join(names: Names) -> str:
        output = ""
        for piece, function in parts:
            if function is not None:
                try:
                    piece = function(names)
                except Exception:
                    return render(names)
                if type(piece) is int:
                    piece = str(piece)
                elif type(piece) is not str or not _PLAIN_VALUE.fullmatch(piece):
                    return render(names)
            output += piece
        return output

    return join if is_plain else render


def redis_encoder(
    action: Redis, parameters: tuple[str, ...]
) -> Callable[[Arguments], bytes] | None:
    """Return an encoder for a Redis command, or None if the command needs the slow path.

    That is so if its expressions cannot be compiled, or if it may be a subscription.
    """
    name = action.words[0] if action.words else None
    if action.rest is not None or not isinstance(name, str) or is_redis_subscription(name):
        return None
    pieces: list[bytes | Callable[[Arguments], Any]] = [b"*%d\r\n" % len(action.words)]
    compiler = ExprCompiler.of_arguments(parameters)
    try:
        for each in action.words:
            part = compiler.function(each)
            pieces.append(part if isinstance(each, Expr) else bulk_string(each))
    except NotCompilable, ValueError:
        return None
    # Consecutive constant pieces are joined.
    begin = b""
    parts: list[tuple[Callable[[Arguments], Any], bytes]] = []
    for piece in pieces:
        if isinstance(piece, bytes):
            if parts:
                parts[-1] = (parts[-1][0], parts[-1][1] + piece)
            else:
                begin += piece
        else:
            parts.append((piece, b""))

    def write(args: Arguments) -> bytes:
        encoded = begin
        for part, after in parts:
            encoded += bulk_string(part(args)) + after
        return encoded

    return write


def _body(action: Http, compiler: ExprCompiler) -> Callable[[Arguments], bytes] | None:
    if action.json is not NOTHING:
        return compiler.json(action.json)
    if action.body is None:
        return None
    text = compiler.function(action.body)

    def encode(args: Arguments) -> bytes:
        encoded: Any = text(args)
        if type(encoded) is not str:
            raise TypeError
        return encoded.encode()

    return encode
