"""Runner of the command or HTTP request of a hook, which returns evidence and never raises."""

import asyncio
import contextlib
from dataclasses import dataclass

from planc_runtime.clients.http.body import fields_of
from planc_runtime.clients.request_text import step_exchange
from planc_runtime.engine.nodes.http_request_builder import build_request
from planc_runtime.engine.nodes.node import ClusterNode
from planc_runtime.engine.nodes.probe_client import ProbeFailed
from planc_runtime.engine.nodes.template_rendering import render_argv
from planc_runtime.engine.probes.node_commands import NodeCommands
from planc_runtime.engine.probes.readiness import PAUSE, Readiness
from planc_runtime.engine.state.eval_context import EvalContext
from planc_runtime.errors import NotSupported, PlancError
from planc_runtime.interfaces.fault_evidence import Evidence, indeterminate, installed
from planc_runtime.plan.declarations.requests import Command, Http, Request, TcpOpen
from planc_runtime.plan.values.excerpts import redacted

TIMEOUT = 60.0
"""Seconds after which a hook is abandoned."""
OUTAGE_TIMEOUT = 5.0
"""Seconds after a hook within which its node must fail the readiness probe."""
_PROBE_TIMEOUT = 2.0
_MAX_QUOTED = 200


@dataclass(frozen=True, slots=True)
class HookRunner:
    context: EvalContext
    commands: NodeCommands
    readiness: Readiness

    async def run(self, node: ClusterNode, name: str, undo: bool, expect_outage: bool) -> Evidence:
        """Run a hook or its undo. With `expect_outage`, the node must then stop responding."""
        hook = node.hooks[name]
        what = f"the {'undo of the ' * undo}hook `{name}` of {node.display_name}"
        # The kernel accepts connections for a paused process.
        ready = node.service.ready
        is_blind = name == "pause" and (ready is None or isinstance(ready.probe, TcpOpen))
        if not expect_outage or is_blind:
            succeeded, result = await self._send(node, hook.undo if undo else hook.request)
            return (installed if succeeded else indeterminate)(f"{what} {result}")
        # The probes start first, because a supervisor may restart the node before the hook ends.
        outage = asyncio.create_task(self._wait_for_outage(node))
        try:
            succeeded, result = await self._send(node, hook.request)
            await asyncio.wait([outage], timeout=OUTAGE_TIMEOUT if succeeded else 0)
            is_down = outage.done() and outage.exception() is None
            # A request that ends its server may never get a response.
            if is_down and (succeeded or isinstance(hook.request, Http)):
                return installed(f"{what} {result}, and {node.display_name} stopped being ready")
        finally:
            outage.cancel()
            await asyncio.gather(outage, return_exceptions=True)
            node.failed_probe = ""
        still_ready = f", but {node.display_name} was still ready {OUTAGE_TIMEOUT:g} s later"
        return indeterminate(f"{what} {result}{still_ready * succeeded}")

    async def _wait_for_outage(self, node: ClusterNode) -> None:
        with contextlib.suppress(TimeoutError):
            while True:
                async with asyncio.timeout(_PROBE_TIMEOUT):
                    if not await self.readiness.is_ready(node):
                        return
                await asyncio.sleep(PAUSE)

    async def _send(self, node: ClusterNode, request: Request) -> tuple[bool, str]:
        """Return whether a request succeeded, and a description of its result."""
        scope = self.context.scope().with_names(**node.names())
        try:
            async with asyncio.timeout(TIMEOUT):
                if isinstance(request, Command):
                    result = await self.commands.run_on_node(node, render_argv(request.text, scope))
                    output = redacted(result["errors"] or result["output"])
                    last = output.strip().rpartition("\n")[2]
                    detail = f": {last[:_MAX_QUOTED]}" if last and result["exit"] else ""
                    return result["exit"] == 0, f"exited with {result['exit']}{detail}"
                assert isinstance(request, Http)
                # The connections of the probes are dropped whenever a node changes its state.
                client = node.probe_client(request.port)
                with contextlib.ExitStack() as stack:
                    stack.callback(client.drop)
                    sent = build_request(request, scope)
                    answer = await client.ask(sent, TIMEOUT, repeatable=False)
                if 200 <= answer.status < 300:
                    return True, f"got the status {answer.status}"
                response = step_exchange(sent, node.display_name, fields_of(answer)).response
                return False, f"got the status {response}"
        except TimeoutError:
            return False, f"did not end within {TIMEOUT:g} s"
        except NotSupported:
            raise
        except (ProbeFailed, PlancError) as failure:
            return False, f"failed: {failure}"
