"""The HTTP API. After 503 a request has had no effect, and after 504 it may have had one."""

import asyncio
import json
from urllib.parse import unquote

from . import machine
from .machine import Response
from .replica import Replica
from .settings import Bug

NOT_LEADER = (503, "not the leader")


async def respond(replica: Replica, method: str, target: str, body: str) -> Response:
    path = [unquote(part) for part in target.partition("?")[0].split("/")[1:]]
    leader = replica.leader
    if path == ["status"]:
        role = "Leader" if leader else "Follower"
        return 200, json.dumps({"state": role, "term": replica.log.term})
    if replica.is_stuck:
        await asyncio.sleep(60)
        return 504, "no session"
    if leader is None:
        return NOT_LEADER
    match method, *path:
        case "POST", "compact":
            await replica.compact()
            return machine.OK
        case "POST", "members", name if name in (replica.name, *replica.peers):
            return await leader.change_members({*replica.log.members, name})
        case "DELETE", "members", name:
            return await leader.change_members(set(replica.log.members) - {name})
    try:
        command = parse_command(method, path, body)
    except (ValueError, KeyError, TypeError) as error:
        return 400, f"bad request: {error}"
    if method == "GET":
        return machine.apply(replica.state, command) if await leader.confirm() else NOT_LEADER
    if replica.bug is Bug.UNCERTIFIED_READS and path == ["txn"]:
        optimistic = machine.apply(dict(replica.state), command)
        status, text = await leader.propose(command)
        return optimistic if status == 200 else (status, text)
    return await leader.propose(command)


def parse_command(method: str, path: list[str], body: str) -> list:
    """Validate a request here, because a malformed entry would crash every replica."""
    if method not in ("GET", "PUT", "POST", "DELETE"):
        raise ValueError("no such method")
    match path:
        case ["kv", key] if method == "POST":
            fields = json.loads(body)
            old = None if fields["old"] is None else str(fields["old"])
            return [method, "kv", key, [old, str(fields["new"])]]
        case ["kv" | "list" | "queue" as kind, key]:
            return [method, kind, key, body]
        case ["lock", name, owner]:
            return [method, "lock", name, owner]
        case ["txn"]:
            steps = [[verb, key, value] for verb, key, value in json.loads(body)]
            return [method, "txn", "", steps]
    raise ValueError("no such resource")
