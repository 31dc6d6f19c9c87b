"""Translation of a family's HTTP clients into every other protocol, and into flows.

The service behaves the same in each, so the same verdicts are right.
"""

import re
from dataclasses import dataclass, replace

from .model import Family

_CLIENT = re.compile(r"client (\w+) over http on port http \{\n(.*?)\n\}", re.S)
_OPERATION = re.compile(
    r'(\w+)\(([\w, ]*)\) +[A-Z]+ "/(\w+)(?:/\{(\w+)\})?"(?: json (\{.*?\}))?'
    r'( returns json\.value| returns without\(json\.value, "\w+"\))?'
)
_FEED = 'client live over sse on port gossip { feed(k) GET "/{k}" returns text }'
_FINDS = {"read", "read_all", "dequeue", "delete", "cached", "stored"}
"""The operations for which 404 means that there is nothing."""
_NOT_VERBS = {"issue", "place", "shipments", "listing", "reprice", "cached", "stored", "visit"}
_NOT_VERBS |= {"submit", "job", "discard"}
HTTP_ONLY = {"accepts_202", "not_modified_304", "redirects_to_one", "refuses_a_subscriber"}
"""The behaviours that consist of a status which other protocols lack."""


@dataclass(frozen=True)
class Operation:
    name: str
    parameters: str
    path: str
    key: str | None
    body: str | None
    returns: str | None

    @property
    def head(self) -> str:
        return f"{self.name}({self.parameters})"

    @property
    def arguments(self) -> str:
        """The parameters without their roles."""
        return ", ".join(each.split()[-1] for each in self.parameters.split(",") if each)

    @property
    def request(self) -> str:
        return f'{{ op: "{self.path}", key: {self.key or "0"}, body: {self.body or "{}"} }}'

    @property
    def text(self) -> str:
        """The request as JSON inside a string."""
        return "{str(" + self.request + ")}"

    def value(self, expression: str) -> str:
        returns = self.returns or (" returns json.value" if self.name == "job" else "")
        return returns.replace("json.value", expression)

    def enveloped(self, action: str, envelope: str) -> str:
        """Return the operation in a protocol that has no statuses of its own."""
        status, known = f"{envelope}.status", "[200, 202, 404, 409]"
        known = known if self.name in _FINDS else known.replace("404, ", "")
        return (
            f"{self.head} {action}{self.value(f'{envelope}.value')} fails when {status} == 409 "
            f"unknown when not ({status} in {known})"
        )


def _redis(op: Operation) -> str:
    command = "GET" if op.name in _FINDS else "SET"
    value = op.value("if reply == none then none else json(reply)")
    return f'{op.head} command ["{command}", str({op.request})]{value}'


def _sql(op: Operation) -> str:
    function = "lookup" if op.name in _FINDS else "apply"
    return f'{op.head} query "select {function}({op.text})"{op.value("json(rows[0].value)")}'


def _grpc(op: Operation) -> str:
    return f"{op.head} grpc Reference.Ask {{ json: {op.request} }}{op.value('json(message.json)')}"


def _exec(op: Operation) -> str:
    command = f'run "curl -sS --noproxy * -d {op.text} http://{{node.ip}}:{{node.port}}/"'
    return op.enveloped(command, "json(output)")


_WRITERS = {
    "tcp": lambda op: op.enveloped(f'line "{op.text}"', "json(reply)"),
    "websocket": lambda op: op.enveloped(f'SEND "/" json {op.request}', "json"),
    "sse": lambda op: op.enveloped(f'POST "/" json {op.request}', "json"),
    "redis": _redis,
    "grpc": _grpc,
    "python": lambda op: op.head,
    "sql": _sql,
    "exec": _exec,
}
_OVER = {"grpc": 'grpc "reference.proto"', "sql": 'sql "line_driver"'}
_FOLLOW = "{ key: k, after: resume }"
_FEEDS = {
    "websocket": f'LISTEN "/follow" json {_FOLLOW} returns json.data resume json.id',
    "grpc": f"grpc Reference.Follow {{ json: {_FOLLOW} }} returns json(message.json).data "
    "resume json(message.json).id",
}
PROTOCOLS = (*_WRITERS, "flow")
REAL_TIME = {"sql", "exec"}
"""The protocols that `sim` cannot run."""


def through(family: Family, protocol: str) -> Family:
    """Return a family whose clients use a protocol, or wrap each operation in a flow."""
    name = f"{family.name}+{protocol}"
    if protocol == "flow":
        return replace(family, name=name, plan=_OPERATION.sub(_as_flow, family.plan))
    over, classes = _OVER.get(protocol, protocol), []

    def client(found: re.Match[str]) -> str:
        body = _OPERATION.sub(lambda op: _WRITERS[protocol](Operation(*op.groups())), found[2])
        # A job that is not done has no value.
        body = body.replace(
            "call job(id) until code == 200", "let ok = call job(id) until ok == true"
        )
        if protocol == "sql":
            body += "\n connect host node.ip, port node.port"
        if protocol == "python":
            classes.append(_python_class(found[1], found[2]))
        module = f' "clients_of_{_identifier(name)}:{found[1]}"' * (protocol == "python")
        return f"client {found[1]} over {over}{module} on port rpc {{\n{body}\n}}"

    plan = _CLIENT.sub(client, family.plan)
    plan = plan.replace("gossip 8001", f'gossip 8001, rpc 8002\n  env PROTOCOL = "{protocol}"')
    if protocol in _FEEDS:
        feed = f"client live over {over} on port rpc {{ feed(k) {_FEEDS[protocol]} }}"
        plan = plan.replace(_FEED, feed)
    source = "\n".join(["from line_client import Client, without", *classes])
    return replace(
        family,
        name=name,
        plan=plan,
        behaviours={b: each for b, each in family.behaviours.items() if b not in HTTP_ONLY},
        backend="local" if protocol in REAL_TIME else family.backend,
        files={f"clients_of_{_identifier(name)}.py": source} if classes else {},
    )


def _identifier(name: str) -> str:
    return re.sub(r"\W", "_", name)


def _as_flow(found: re.Match[str]) -> str:
    op = Operation(*found.groups())
    if op.name in ("submit", "job", "discard"):
        return found[0]
    meaning = "" if op.name in _NOT_VERBS else f" as {op.name}"
    step = f"send_{op.head}{meaning}{found[0].removeprefix(op.head)}"
    call = f"call send_{op.name}({op.arguments})"
    flow = f"flow {{ let found = {call} }} returns found" if op.returns else f"flow {{ {call} }}"
    return f"{step}\n  {op.head} {flow}"


def _python_class(name: str, operations: str) -> str:
    lines = [f"class {name}(Client):"]
    for op in (Operation(*found.groups()) for found in _OPERATION.finditer(operations)):
        request = re.sub(r"(\w+):", r'"\1":', op.request)
        lines += [
            f"    async def {op.name}(self, {op.arguments}):",
            f"        value = await self.ask({request}, finds={op.name in _FINDS})",
            f"        return {op.value('value').removeprefix(' returns ') or None}",
        ]
    return "\n".join(lines)
