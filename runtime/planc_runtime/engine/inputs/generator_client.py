"""Client for the subprocess that generates test inputs with Hypothesis."""

import asyncio
import contextlib
import json
import os
import subprocess
import tempfile
from collections.abc import Mapping
from typing import Any

from planc_host.program_lookup import install_extra
from planc_runtime.engine.inputs.generator_server import GeneratorServer, start_generator
from planc_runtime.engine.scenario_config import ScenarioConfig
from planc_runtime.engine.state.eval_context import EvalContext
from planc_runtime.engine.usercode.dispatcher import UserCode
from planc_runtime.errors import CannotRun, NotInstalled
from planc_runtime.interfaces.backend import World
from planc_runtime.plan.declarations.entities import GeneratorSpec
from planc_runtime.plan.expressions.compound_expr import deep_value
lazy from planc_formats.json_schema.normal_form import DRAFT
lazy from planc_runtime.plan.schemas.schema import Schema


def generator_request(
    described: GeneratorSpec, context: EvalContext, user_code: UserCode, folder: str = ""
) -> dict[str, Any]:
    """Return the generator's request for a description. Raises CannotRun for an invalid schema."""
    if described.form == "python":
        return {
            "python": described.by,
            "folders": [str(each) for each in user_code.folders(folder)],
        }
    schema = Schema(deep_value(described.by, context.scope()))
    return {described.form: {"$schema": DRAFT, **schema.top}}


class GeneratorClient:
    def __init__(
        self, name: str, wanted: Mapping[str, Any], config: ScenarioConfig, world: World
    ) -> None:
        self._name = name
        # A simulation must block meanwhile, or virtual time would advance.
        self._blocks = not world.real_time
        self._process: subprocess.Popen[bytes] | None = None
        with contextlib.ExitStack() as stack, contextlib.ExitStack() as theirs:
            # Output from user code could fill a pipe, so it goes to a file.
            self._stderr = stack.enter_context(tempfile.TemporaryFile())
            (stdin, to_generator), (from_generator, stdout) = os.pipe(), os.pipe()
            theirs.callback(os.close, stdin)
            theirs.callback(os.close, stdout)
            self._input = stack.enter_context(open(to_generator, "wb", buffering=0))
            self._output = stack.enter_context(open(from_generator, "rb"))
            # The user's code must see the files of this run, so it cannot use the server.
            server = None
            if "python" not in wanted:
                config.generated.add(name)
                server = GeneratorServer.current
            if server is None or not server.fork(stdin, stdout, self._stderr):
                self._process = start_generator(
                    config.root, stdin=stdin, stdout=stdout, stderr=self._stderr
                )
            stack.pop_all()
        self._send(json.dumps(wanted, default=str))

    async def next(self) -> list[Any]:
        """Return the next value in a list, or an empty list after the last. Raises CannotRun."""
        read = self._output.readline
        line = read() if self._blocks else await asyncio.to_thread(read)
        response = json.loads(line) if line else {"error": self._error_output()}
        if "error" in response:
            message = f"no values for `{self._name}`: {response['error']}"
            raise CannotRun(message, help=response.get("help", ""))
        return [response["value"]] if "value" in response else []

    def answer(self, *, held: bool) -> None:
        self._send("held" if held else "failed")

    def close(self) -> None:
        if not self._stderr.closed:
            # A fork of the server ends when it finds its input closed.
            self._input.close()
            if self._process is not None:
                self._process.kill()
                self._process.wait()
            self._output.close()
            self._stderr.close()

    def _send(self, line: str) -> None:
        # The next read reports why the process has exited.
        with contextlib.suppress(BrokenPipeError):
            self._input.write(f"{line}\n".encode())

    def _error_output(self) -> str:
        self._stderr.seek(0)
        message = self._stderr.read().decode("utf-8", "replace").strip()
        if "No module named 'hypothesis'" in message:
            raise NotInstalled(
                "generated values need the Python package 'hypothesis'",
                help=install_extra("inputs"),
            )
        return message.rpartition("\n")[2] or "the generator process has exited"
