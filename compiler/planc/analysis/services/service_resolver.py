"""Semantic analysis of `service` declarations, which define how to run and probe a program under
test.
"""

from planc import model as m
from planc.analysis.calls.call_resolver import CallResolver, with_words
from planc.analysis.expressions.expression_resolver import PEER_WORDS, ExpressionResolver
from planc.analysis.expressions.node_types import NODE_WORDS
from planc.analysis.expressions.operator_type_rules import condition
from planc.analysis.names.hidden_field_checks import FieldScope
from planc.analysis.names.scope import Local, Scope
from planc.analysis.names.symbol_tables import Symbol
from planc.analysis.services.after_ready_resolver import after_ready
from planc.analysis.services.env_file_resolver import env_files
from planc.analysis.services.hook_resolver import hooks
from planc.analysis.services.image_resolver import has_configured_image, image
from planc.analysis.services.lifecycle_resolver import job, restart_policy
from planc.analysis.services.node_file_resolver import node_files
from planc.analysis.services.tls_settings_resolver import has_tls, tls_words
from planc.analysis.services.tolerance_resolver import tolerance
from planc.analysis.settings_reader import SettingsBlock
from planc.syntax import nodes as n
from planc.vocabulary.keywords import SIGNALS
from planc_vocabulary.protocols import PROTOCOLS
lazy from planc.analysis.calls.call_outcome_resolver import resolve_has, response_scope
lazy from planc.analysis.calls.command_resolver import command
lazy from planc.analysis.protocols import grpc

Pairs = tuple[tuple[str, m.Expression], ...]


def service(
    resolver: ExpressionResolver, symbol: Symbol, base: m.Service | None = None
) -> m.Service | None:
    """Resolve a service, or the settings that extend `base`. Invalid parts are omitted."""
    assert isinstance(symbol.node, n.Service)
    return _ServiceResolver(resolver, symbol, symbol.node, base).model()


class _ServiceResolver:
    def __init__(
        self, resolver: ExpressionResolver, symbol: Symbol, node: n.Service, base: m.Service | None
    ) -> None:
        self.resolver = resolver
        self.problems = resolver.problems
        self.symbol = symbol
        self.node = node
        self.base = base
        self.body = SettingsBlock(resolver, f"the service `{symbol.name}`", node.body)
        self.calls = CallResolver(
            resolver, unsure=self.body.broken, has_default_port=bool(base and base.compose)
        )
        self.declared = [*line.ports for line in self.body.every(n.Ports)]
        self.ports = self.read_ports()
        self.port_names = tuple(dict((*(base.ports if base else ()), *self.ports)))
        self.params = tuple(dict((*(base.params if base else ()), *self.read_params())).items())
        self.scope = self.words()
        self.launch_scope = self.scope.inner()
        """The scope of the command, the environment and the files."""
        if symbol.file.find("first") is None and "first" not in symbol.file.aliases:
            self.launch_scope.names["first"] = Local(
                "word", fields=(*PEER_WORDS, "port"), what="field of the first node"
            )

    def words(self) -> Scope:
        names = None if self.body.broken else tuple(name for name, _ in self.params)
        ports = None if self.body.broken else self.port_names
        builtins = {
            "node": Local("word", "any", fields=NODE_WORDS, what="field of a node"),
            "port": Local("word", "any", fields=ports, what="port"),
            "param": Local("word", "any", fields=names, what="parameter"),
            **tls_words(self.symbol.file),
        }
        return Scope(self.symbol.file, dict(builtins), incomplete=self.body.broken, in_service=True)

    def model(self) -> m.Service:
        if self.base is None:
            self.check_program()
        body, node = self.body, self.node
        # All nodes share one build, so it cannot refer to a node, a port or a parameter.
        build = self.commands("build_command", Scope(self.symbol.file))
        is_built = bool(build or (self.base and self.base.build_command))
        files = node_files(self.resolver, body, self.launch_scope, is_built=is_built)
        python = body.setting("python")
        resolved = m.Service(
            span=node.span,
            key=self.symbol.key,
            name=self.symbol.name,
            folder=self.symbol.file.folder,
            command=self.command("command"),
            args=tuple(
                self.args(e) for e in body.every(n.Setting) if e.word in ("args", "args_once")
            ),
            one_by_one=body.has_flag("start_one_by_one"),
            python=body.python(python, "the program of a service") if python else None,
            build_command=build,
            cwd=self.text("cwd"),
            setup=self.commands("setup", self.launch_scope),
            setup_reuse=tuple(map(_reuse, body.settings("setup"))),
            user=self.text("user"),
            env=self.pairs("env", body.settings("env")),
            env_files=env_files(self.resolver, body, is_built=is_built),
            files=files.texts,
            copies=files.copies,
            modes=files.modes,
            ports=self.ports,
            tls=tuple(
                port.name.id
                for port in self.declared
                if has_tls(self.resolver, port, self.symbol.file)
            ),
            params=self.params,
            needs=tuple(self.need(each) for each in body.every(n.Needs)),
            ready=self.ready(),
            status=self.status(),
            metrics=self.metrics(),
            roles=self.roles(),
            stop=self.stop(),
            plants=self.plants(),
            hooks=hooks(body, self.calls, self.scope, self.port_names),
            after_ready=after_ready(body, Scope(self.symbol.file)),
            image=image(body, self.scope, self.pairs("arg", body.settings("arg"))),
            entrypoint=self.command("entrypoint"),
            mortal=body.has_flag("mortal"),
            sandbox=body.has_flag("sandbox"),
            tolerates=tolerance(body, Scope(self.symbol.file)),
            job=job(body, Scope(self.symbol.file)),
            restart=restart_policy(body, Scope(self.symbol.file)),
        )
        self.check_probe_port(resolved, resolved.ready.probe if resolved.ready else None)
        self.check_probe_port(resolved, resolved.status.request if resolved.status else None)
        return resolved

    # --- the program ----------------------------------------------------------------------------

    def check_program(self) -> None:
        has = self.body.settings
        entrypoint = self.body.setting_line("entrypoint")
        if has("image") or has("build") or (not entrypoint and (has("command") or has("python"))):
            return
        if has_configured_image(self.body, self.symbol.name):
            return
        if entrypoint is not None:
            message = f"`entrypoint` replaces that of an image, but {self.body.what} has none"
            help = 'add `image "NAME"`, or write `command`'
            self.body.missing("bad-image", entrypoint.span, message, help)
        elif not self.declared:
            # With ports, it may describe pods or running servers. Its scenarios check that.
            self.body.missing(
                "no-program",
                self.node.name.span,
                f"{self.body.what} does not declare a program to run",
                'add `command "..."`, `python "module:function"` or `image "NAME"`',
            )

    def args(self, line: n.Setting) -> m.Args:
        has, base, scope = self.body.settings, self.base, self.launch_scope
        has_command = any(map(has, ("command", "image", "build")))
        if not (has_command or (base and (base.command or base.image or base.compose))):
            message = f"`args` extends a command, but {self.body.what} has none"
            help = 'add `command "..."`, or pass the value with `env` or `param`'
            self.body.missing("no-program", line.span, message, help)
        text, *when = line.arguments
        return m.Args(
            span=line.span,
            text=command(self.resolver, text, scope, "`args`"),
            when=condition(self.resolver, when[0], scope, "the condition after `when`")
            if when
            else None,
            once=line.word == "args_once",
        )

    def commands(self, word: str, scope: Scope) -> m.Expression | None:
        """Resolve a setting that can be repeated. Several lines become one list."""
        what = f"`{word.replace('_', ' ')}`"
        lines = self.body.settings(word)
        found = tuple(command(self.resolver, line.arguments[0], scope, what) for line in lines)
        if len(found) < 2:
            return found[0] if found else None
        return m.ListOf(span=found[0].span, type="list", items=found)

    def command(self, word: str) -> m.Expression | None:
        node = self.body.setting(word)
        return command(self.resolver, node, self.launch_scope, f"`{word}`") if node else None

    def text(self, word: str) -> m.Expression | None:
        node = self.body.setting(word)
        return self.resolver.text(node, self.launch_scope, f"`{word}`") if node else None

    def pairs(self, word: str, lines: list[n.Setting]) -> Pairs:
        return self.body.pairs(word, lines, self.launch_scope)

    def read_ports(self) -> tuple[tuple[str, int], ...]:
        self.body.unique(
            [port.name for port in self.declared], f"{self.body.what} declares the port"
        )
        names_by_port: dict[float, n.Name] = {}
        for port in self.declared:
            name, number = port.name, port.number
            if not 0 < number.value < 65536 or not isinstance(number.value, int):
                self.problems.report(
                    "bad-port",
                    number.span,
                    f"`{number.value}` is not a port number from 1 to 65535",
                )
            elif number.value in names_by_port:
                self.problems.report(
                    "duplicate-port",
                    number.span,
                    f"`{name.id}` and `{names_by_port[number.value].id}` are the same port",
                    first=names_by_port[number.value].span,
                )
            names_by_port.setdefault(number.value, name)
        return tuple((port.name.id, int(port.number.value)) for port in self.declared)

    def read_params(self) -> Pairs:
        lines = self.body.settings("param")
        names = [line.arguments[0] for line in lines if isinstance(line.arguments[0], n.Name)]
        self.body.unique(names, f"{self.body.what} declares the parameter")
        outer = Scope(self.symbol.file, {})
        return tuple(
            (name.id, self.resolver.analyse(line.arguments[1], outer))
            for name, line in zip(names, lines, strict=True)
        )

    def need(self, node: n.Needs) -> m.Need:
        sources = tuple(
            m.Source(
                span=source.span,
                form=source.kind,
                name=self.resolver.plain(source.name, "a source"),
            )
            for source in node.sources
        )
        return m.Need(span=node.span, form=node.kind, name=node.name, sources=sources)

    def stop(self) -> m.Stop | None:
        node = self.body.only(n.Stop)
        if node is None:
            return None
        if node.signal not in SIGNALS:
            self.problems.unknown(
                "unknown-choice",
                node.span,
                f"there is no signal `{node.signal}`",
                node.signal,
                SIGNALS,
            )
        after = node.kill_after
        seconds = self.resolver.seconds(after, self.scope, "the stop timeout") if after else None
        return m.Stop(span=node.span, signal=node.signal, kill_after=seconds)

    # --- probes -----------------------------------------------------------------------------------

    def response_scope(self, node: n.Node) -> FieldScope:
        """Return the scope of an expression over a probe's response."""
        if isinstance(node, n.GrpcCall):
            return grpc.response_scope(self.scope)
        if isinstance(node, n.ExecCall):
            return with_words(self.scope, (*PROTOCOLS["exec"].answer, "json", "text"))
        is_http = isinstance(node, n.HttpCall)
        return with_words(self.scope, PROTOCOLS["http"].answer, is_http=is_http)

    def ready(self) -> m.Ready | None:
        node = self.body.only(n.Ready)
        if node is None:
            return None
        within = self.resolver.seconds(node.within, self.scope, "the readiness timeout")
        if isinstance(node.probe, n.ClientCall):
            return self.ready_call(node, node.probe, within)
        if node.has and isinstance(node.probe, n.TcpCheck | n.LogCheck | n.PythonCall):
            self.resolver.problems.report(
                "has-without-response",
                node.has.span,
                "this probe has no response, so the condition after `has` is ignored",
                help="remove it, or probe with an HTTP request, `grpc` or `exec`",
            )
        has = (
            resolve_has(self.calls, node.has, self.response_scope(node.probe)) if node.has else None
        )
        probe = (
            grpc.resolve_probe(self.calls, node.probe, node, self.scope, self.port_names)
            if isinstance(node.probe, n.GrpcCall)
            else self.calls.probe(node.probe, self.scope, self.port_names)
        )
        return m.Ready(span=node.span, probe=probe, has=has, within=within)

    def ready_call(
        self, node: n.Ready, written: n.ClientCall, within: float | m.Expression
    ) -> m.Ready | None:
        if (call := self.calls.client_call(written, self.scope)) is None:
            return None
        has = None
        if node.has:
            scope = response_scope(self.calls, call, self.scope)
            has = resolve_has(self.calls, node.has, scope)
        return m.Ready(span=node.span, probe=call, has=has, within=within)

    def status(self) -> m.Status | None:
        node = self.body.only(n.Status)
        if node is None:
            return None
        if isinstance(node.request, n.ClientCall):
            return self.status_call(node, node.request)
        request = (
            grpc.resolve_probe(self.calls, node.request, node, self.scope, self.port_names)
            if isinstance(node.request, n.GrpcCall)
            else self.calls.request(node.request, self.scope, self.port_names)
        )
        returns = (
            self.resolver.analyse(node.returns, self.response_scope(node.request))
            if node.returns
            else None
        )
        return m.Status(span=node.span, request=request, returns=returns)

    def status_call(self, node: n.Status, written: n.ClientCall) -> m.Status | None:
        if (call := self.calls.client_call(written, self.scope)) is None:
            return None
        if node.returns is None and self.calls.returns_nothing(call):
            self.problems.report(
                "wrong-type",
                written.span,
                f"`{call.client.name}.{call.operation}` returns no value to use as the status",
                help="add `returns` with a part of the response: "
                + ", ".join(self.calls.response_fields(call)),
            )
        scope = response_scope(self.calls, call, self.scope)
        returns = self.resolver.analyse(node.returns, scope) if node.returns else None
        return m.Status(span=node.span, request=call, returns=returns)

    def check_probe_port(self, service: m.Service, call: object) -> None:
        if isinstance(call, m.ClientCall) and not self.body.broken:
            client = self.resolver.names.model(call.client.key)
            assert isinstance(client, m.Client)
            services = [service, self.base] if self.base else [service]
            self.calls.check_client_port(client, services, call.span)

    def metrics(self) -> m.Metrics | None:
        node = self.body.only(n.Metrics)
        if node is None:
            return None
        request = self.calls.request(node.request, self.scope, self.port_names)
        what = "the scrape interval"
        every = self.resolver.seconds(node.every, self.scope, what) if node.every else None
        return m.Metrics(span=node.span, request=request, every=every)

    def roles(self) -> tuple[m.Role, ...]:
        lines = self.body.every(n.Role)
        self.body.unique([line.name for line in lines], f"{self.body.what} declares the role")
        if lines and not self.body.every(n.Status) and not (self.base and self.base.status):
            self.body.missing(
                "role-without-status",
                lines[0].span,
                f"{self.body.what} derives roles from its status, but declares no status request",
                'add `status GET "/status" on PORT`',
            )
        scope = FieldScope(
            self.scope.file,
            {"status": Local("word")},
            self.scope,
            fields=("status",),
            subject="node",
        )
        return tuple(
            m.Role(
                span=line.span,
                name=line.name.id,
                when=condition(self.resolver, line.when, scope, "the condition after `when`"),
            )
            for line in lines
        )

    # --- planted bugs -----------------------------------------------------------------------------

    def plants(self) -> tuple[m.PlantedBug, ...]:
        lines = self.body.every(n.Plant)
        self.body.unique(
            [line.name for line in lines], f"{self.body.what} declares the planted bug"
        )
        return tuple(self.plant(line) for line in lines)

    def plant(self, node: n.Plant) -> m.PlantedBug:
        body = SettingsBlock(self.resolver, f"the planted bug `{node.name.id}`", node.settings)
        args = body.setting("args")
        changed = [
            (name.id, self.changed(name, line.arguments[1]))
            for line in body.settings("param")
            if isinstance(name := line.arguments[0], n.Name)
        ]
        return m.PlantedBug(
            span=node.span,
            name=node.name.id,
            sentence=self.resolver.plain(node.sentence, "the description of a planted bug"),
            env=self.pairs("env", body.settings("env")),
            args=command(self.resolver, args, self.launch_scope, "`args`") if args else None,
            params=tuple(changed),
        )

    def changed(self, name: n.Name, value: n.Expr) -> m.Expression:
        """Resolve the value that a planted bug assigns to a parameter."""
        declared = dict(self.params)
        if name.id in declared:
            return self.resolver.like(
                value, self.scope, declared[name.id], f"the parameter `{name.id}`"
            )
        if not self.body.broken:
            self.problems.unknown(
                "unknown-parameter",
                name.span,
                f"{self.body.what} has no parameter `{name.id}`",
                name.id,
                sorted(declared),
            )
        return self.resolver.analyse(value, self.scope)


def _reuse(setup: n.Setting) -> str:
    match setup.arguments:
        case (_, n.Bool(value=is_once)):
            return "once" if is_once else "always"
    return ""
