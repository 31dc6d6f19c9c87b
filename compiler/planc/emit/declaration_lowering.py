"""Code generation that turns a plan's declarations into Python assignments."""

import posixpath
from collections.abc import Mapping, Sequence

from planc import model as m
from planc.emit.action_lowering import Actions
from planc.emit.call_lowering import dialogue_step, headers, request, step
from planc.emit.expression_lowering import Expressions
from planc.emit.python_tree import (
    Argument,
    Call,
    Code,
    Constant,
    Dict,
    List,
    Value,
    entry,
    keyword,
    planc,
    positional,
    strings,
)
from planc.emit.source_line_comments import SourceMarks
from planc.emit.unit_literals import literal
from planc.model.changes import is_choice, makes_unique_value
from planc_host.bundled_libraries import BUNDLED_FOLDER
from planc_vocabulary.operation_semantics import infer_from_names
lazy from planc.emit.flow_lowering import flow

Pairs = tuple[tuple[str, m.Expression], ...]
Assigned = (
    m.Let
    | m.Service
    | m.Cluster
    | m.Client
    | m.Workload
    | m.Suite
    | m.Mock
    | m.StateMachine
    | m.Schedule
)


class Declarations:
    def __init__(self, exprs: Expressions, marks: SourceMarks) -> None:
        self.exprs = exprs
        self.actions = Actions(exprs, marks)
        self.marks = marks

    def lower(self, node: Assigned) -> Call:
        """Lower any declaration other than a fault, which becomes a function."""
        match node:
            case m.Let(name=name, value=value):
                function = "choice" if is_choice(value) or makes_unique_value(value) else "let"
                return planc(function, Constant(name), self.exprs.lower(value))
            case m.Service():
                return planc("service", *self.service(node))
            case m.Cluster():
                return planc("cluster", *self.cluster(node))
            case m.Client():
                return planc("client", *self.client(node))
            case m.Workload():
                return planc("workload", *self.workload(node))
            case m.Suite():
                args = self.exprs.options(on=node.cluster, command=node.command)
                args += self.pairs("env", node.env) + self.numbers(timeout=node.timeout)
                return planc("suite", Constant(node.name), *args)
            case m.Mock():
                return planc("mock", *self.mock(node))
            case m.StateMachine():
                return planc("machine", *self.machine(node))
            case m.Schedule():
                code = [self.interleaving(each) for each in node.interleavings]
                return planc("schedule", Constant(node.name), *code)

    # --- services -------------------------------------------------------------------------------

    def service(self, node: m.Service) -> list[Argument]:
        args = [Argument(Constant(node.name)), constant("folder", node.folder)]
        args += [keyword("compose", self.compose(node.compose))] if node.compose else []
        args += self.commands("build_command", node.build_command)
        args += self.exprs.options(command=node.command)
        args += self.list_argument("args", [self.args(each) for each in node.args])
        args += constants({"one_by_one": node.one_by_one or None})
        args += [constant("python", node.python)] if node.python else []
        args += self.exprs.options(cwd=node.cwd) + self.commands("setup", node.setup)
        args += [keyword("setup_reuse", strings(node.setup_reuse))] if any(node.setup_reuse) else []
        args += self.exprs.options(user=node.user)
        if node.image or node.entrypoint:
            args.append(keyword("container", self.container(node)))
        args += [keyword("env_files", strings(node.env_files))] if node.env_files else []
        args += self.pairs("env", node.env) + self.pairs("files", node.files)
        args += self.table("copies", {name: Constant(path) for name, path in node.copies})
        args += self.table("modes", {name: Constant(mode) for name, mode in node.modes})
        inherited = node.compose.ports if node.compose else ()
        ports = (each for each in node.ports if each not in inherited)
        args += self.table("ports", {name: Constant(port) for name, port in ports})
        args += [keyword("tls", strings(node.tls))] if node.tls else []
        args += self.pairs("params", node.params)
        args += self.list_argument("needs", [self.need(need) for need in node.needs])
        args += [keyword("ready", self.ready(node.ready))] if node.ready else []
        args += [keyword("status", self.status(node.status))] if node.status else []
        args += [keyword("metrics", self.metrics(node.metrics))] if node.metrics else []
        args += self.table("roles", {r.name: self.exprs.lower(r.when) for r in node.roles})
        args += [keyword("stop", self.stop(node.stop))] if node.stop else []
        args += self.table("plants", {plant.name: self.plant(plant) for plant in node.plants})
        args += self.table("hooks", {hook.name: self.hook(hook) for hook in node.hooks})
        args += constants({"mortal": node.mortal or None, "sandbox": node.sandbox or None})
        if node.job:
            args.append(keyword("job", planc("job", *self.times(within=node.job.within))))
        if policy := node.restart:
            limit = constants({"limit": policy.limit})
            args.append(keyword("restart", planc("restart_policy", Constant(policy.when), *limit)))
        return args + self.actions.after_ready(node.after_ready)

    def args(self, node: m.Args) -> Call:
        options = self.exprs.options(when=node.when) + constants({"once": node.once or None})
        return planc("args", self.exprs.lower(node.text), *options)

    def commands(self, name: str, setting: m.Expression | None) -> list[Argument]:
        if isinstance(setting, m.ListOf):
            return self.list_argument(name, [self.exprs.lower(each) for each in setting.items])
        return self.exprs.options(**{name: setting})

    def hook(self, node: m.Hook) -> Code:
        code = request(self.exprs, node.request)
        if not node.has_undo:
            return code
        undo = [keyword("undo", request(self.exprs, node.undo))] if node.undo else []
        return planc("hook", code, *undo)

    def container(self, node: m.Service) -> Call:
        image, args = node.image, []
        if image is not None and image.context is not None:
            context = Constant(posixpath.relpath(f"/{image.context}", f"/{node.folder}"))
            options = constants({"dockerfile": image.dockerfile})
            options += self.exprs.options(target=image.target) + self.pairs("args", image.args)
            args.append(keyword("build", planc("image_build", context, *options)))
        args += self.exprs.options(image=image.name if image else None, entrypoint=node.entrypoint)
        return planc("container", *args)

    def compose(self, node: m.Compose) -> Call:
        fixed = constants({"fixed_replicas": node.fixed_replicas or None})
        return planc("compose", Constant(node.service), strings(node.files), *fixed)

    def need(self, need: m.Need) -> Call:
        sources = {source.form: source.name for source in need.sources}
        arguments = [constant(form, name) for form, name in sources.items()]
        return planc(need.form, Constant(need.name), *arguments)

    def ready(self, node: m.Ready) -> Call:
        has = self.exprs.options(has=node.has)
        return planc("ready", self.probe(node.probe), *has, *self.times(within=node.within))

    def status(self, node: m.Status) -> Call:
        return planc("status", self.probe(node.request), *self.exprs.options(returns=node.returns))

    def probe(self, node: m.Probe | m.ClientCall) -> Code:
        if isinstance(node, m.ClientCall):
            return planc("do_call", *step(self.exprs, node)[1])
        return request(self.exprs, node)

    def metrics(self, node: m.Metrics) -> Call:
        every = self.times(every=node.every)
        return planc("metrics", request(self.exprs, node.request), *every)

    def stop(self, node: m.Stop) -> Call:
        after = self.times(kill_after=node.kill_after)
        return planc("stop", Constant(node.signal), *after)

    def plant(self, node: m.PlantedBug) -> Call:
        arguments = self.pairs("env", node.env) + self.exprs.options(args=node.args)
        return planc(
            "plant", Constant(node.sentence), *arguments, *self.pairs("params", node.params)
        )

    # --- clusters, clients, workloads -------------------------------------------------------------

    def cluster(self, node: m.Cluster) -> list[Argument]:
        """Return the arguments that planc.cluster and s.cluster share."""
        args = [Argument(Constant(node.name))]
        args += [Argument(self.nodes(member)) for member in node.members]
        args += self.pairs("set", node.settings)
        if node.links is not None:
            links = node.links
            options = durations(jitter=links.jitter or None)
            options += quantities("percent", loss=links.loss) + quantities(
                "bandwidth", rate=links.rate
            )
            args.append(
                keyword("links", planc("links", literal(links.delay, "duration"), *options))
            )
        args += self.times(retransmit=node.retransmit)
        depends = [
            planc(
                "depends_on",
                # The extensions of a stack's services may refer to each other in any order.
                Constant(each.cluster.name) if node.stack else self.exprs.lower(each.cluster),
                Constant(each.condition),
            )
            for each in node.depends
        ]
        args += self.list_argument("depends", depends)
        args += [keyword("aliases", strings(node.aliases))] if node.aliases else []
        args += self.list_argument(
            "node_aliases", [strings([e.name, e.to]) for e in node.node_aliases]
        )
        args += [keyword("pods", self.pods(node.pods))] if node.pods else []
        args += [keyword("release", self.release(node.release))] if node.release else []
        args += self.list_argument("addresses", [self.exprs.lower(e) for e in node.addresses])
        return args + self.actions.after_ready(node.after_ready, node.key)

    def pods(self, node: m.Pods) -> Call:
        container = self.exprs.options(container=node.container)
        return planc("pods", Constant(node.form), self.exprs.lower(node.name), *container)

    def release(self, node: m.Release) -> Call:
        args = constants({"chart": node.chart.path if node.chart else None})
        args += self.exprs.options(name=node.name)
        for name, files in (("manifests", node.manifests), ("values_files", node.values_files)):
            args += self.list_argument(name, [Constant(each.path) for each in files])
        return planc("release", *args, *self.pairs("values", node.values))

    def nodes(self, member: m.Nodes) -> Call:
        options = constants(
            {"name": member.label, "zone": member.zone, "spare": True if member.spare else None}
        )
        return planc(
            "nodes", self.exprs.number(member.count), self.exprs.lower(member.service), *options
        )

    def client(self, node: m.Client) -> list[Argument]:
        args = [Argument(Constant(node.name)), constant("over", node.over)]
        if node.over in ("python", "exec") or node.folder == BUNDLED_FOLDER:
            args.append(constant("folder", node.folder))
        args += constants({"python": node.python, "port": node.port})
        args += self.exprs.options(program=node.program.command if node.program else None)
        # Errors that only gRPC reflection reveals are reported at the line of their operation.
        operations = tuple(
            Argument(self.operation(each), comment=self.marks.comment(each))
            if node.over == "grpc"
            else Argument(self.operation(each))
            for each in node.operations
        )
        args += [keyword("operations", List(operations))] if operations else []
        args += [keyword("fail_on", strings(node.fail_on))] if node.fail_on else []
        args += [keyword("unknown_on", strings(node.unknown_on))] if node.unknown_on else []
        for option, statuses in (("ok_on", node.ok_on), ("absent_on", node.absent_on)):
            args += [keyword(option, strings(tuple(map(str, statuses))))] if statuses else []
        args += self.exprs.options(absent_when=node.absent_when)
        args += self.times(timeout=node.timeout, lease=node.lease) + constants(
            {"route": node.route}
        )
        args += [keyword("headers", headers(self.exprs, node.headers))] if node.headers else []
        args += self.pairs("connect", node.connect)
        args += self.exprs.options(isolation=node.isolation)
        args += [keyword("token", self.token(node, node.token))] if node.token else []
        args += [keyword("tls", self.tls(node.tls))] if node.tls else []
        args += [constant("has_sessions", True)] if node.has_sessions else []
        args += [constant("cookies", True)] if node.cookies else []
        return args

    def token(self, client: m.Client, node: m.ClientCall) -> Call:
        arguments = [self.exprs.lower(each) for each in node.arguments]
        flags = constants(
            {"once": client.logs_in_once or None, "bearer": client.sends_bearer or None}
        )
        return planc(
            "token", self.exprs.lower(node.client), Constant(node.operation), *arguments, *flags
        )

    def tls(self, node: m.ClientTls) -> Call:
        options = constants({"version": node.version, "shows": node.shows})
        return planc("tls", *self.exprs.options(name=node.name), *options)

    def operation(self, node: m.Operation) -> Call:
        if isinstance(node.action, m.Flow):
            action: list[Code] = [flow(self.exprs, self.marks, node.action)]
        else:
            action = [request(self.exprs, node.action)] if node.action else []
        return planc(
            "operation",
            Constant(node.name),
            strings(node.parameters),
            *action,
            *self.exprs.options(
                returns=node.returns, fails_when=node.fails_when, unknown_when=node.unknown_when
            ),
            *([constant("means", node.means)] if self.needs_explicit_semantics(node) else []),
            *self.exprs.options(
                only_when=node.only_when, resume=node.resume, resume_from=node.resume_from
            ),
            *self.list_argument("dialogue", [dialogue_step(self.exprs, e) for e in node.dialogue]),
            *([keyword("unique", strings(node.unique))] if node.unique else []),
        )

    def needs_explicit_semantics(self, node: m.Operation) -> bool:
        """Return whether an operation's semantics differ from what its names imply."""
        return node.means not in ("", str(infer_from_names(node.name, node.parameters)))

    def workload(self, node: m.Workload) -> list[Argument]:
        args = [Argument(Constant(node.name))]
        args += self.exprs.options(on=node.cluster, client=node.client)
        if node.client_ramp is None:
            args += self.numbers(clients=node.clients)
        else:
            args.append(keyword("clients", self.rate(node.client_ramp)))
        args += self.numbers(processes=node.processes)
        args += [keyword("rate", self.rate(node.rate))] if node.rate else []
        args += self.numbers(think=node.think)
        args += self.table("mix", {name: Constant(share) for name, share in node.mix})
        args += [keyword("keys", self.keys(node.keys))] if node.keys else []
        args += [keyword("values", self.values(node.values))] if node.values else []
        args += [keyword("steps", self.steps(node.steps))] if node.steps else []
        args += self.numbers(operations=node.operations, timeout=node.timeout)
        args += self.list_argument("subscribers", list(map(self.subscribers, node.subscribers)))
        return args + self.exprs.options(nodes=node.nodes)

    def subscribers(self, node: m.Subscribers) -> Call:
        what = (
            self.exprs.number(node.count),
            self.exprs.lower(node.client),
            Constant(node.operation),
        )
        options = *self.exprs.options(on=node.on), *durations(reconnect=node.reconnect)
        return planc("subscribers", *what, *options)

    def rate(self, rate: m.Rate) -> Code:
        if rate.end is None or rate.over is None:
            return self.exprs.number(rate.start)
        start, end = self.exprs.number(rate.start), self.exprs.number(rate.end)
        return planc("ramp", start, end, keyword("over", self.exprs.number(rate.over)))

    def keys(self, keys: m.Keys) -> Call:
        parameter = [Constant(keys.parameter)] if keys.parameter is not None else []
        name = constants({"name": keys.name})
        count = self.exprs.number(keys.count)
        return planc("keys", count, Constant(keys.distribution), *parameter, *name)

    def steps(self, steps: m.TransactionSteps) -> Call:
        bounds = self.exprs.number(steps.low), self.exprs.number(steps.high)
        return planc("steps", *bounds, *constants(dict(steps.shares)))

    def values(self, values: m.Values) -> Call:
        if values.described is not None:
            return planc("generated", keyword(values.form, self.exprs.lower(values.described)))
        if values.low is None:
            return planc("unique")
        high = [self.exprs.number(values.high)] if values.high is not None else []
        return planc("sized", self.exprs.number(values.low), *high)

    # --- mocks, state machines, schedules ---------------------------------------------------------

    def mock(self, node: m.Mock) -> list[Argument]:
        routes = [
            planc(
                "route",
                Constant(route.method),
                self.exprs.lower(route.path),
                *(self.reply(reply) for reply in route.replies),
                *self.exprs.options(per=route.per),
            )
            for route in node.routes
        ]
        args = [Argument(Constant(node.name)), Argument(List(positional(*routes)))]
        args += [keyword("fallback", self.forwarding(node.fallback))] if node.fallback else []
        return args + constants({"port": node.port})

    def forwarding(self, node: m.Forwarding) -> Call:
        return planc("forward_to", self.exprs.lower(node.cluster), *constants({"port": node.port}))

    def reply(self, reply: m.MockReply) -> Call:
        if isinstance(reply.status, m.Forwarding):
            args = [Argument(self.forwarding(reply.status))]
        else:
            args = [Argument(self.exprs.number(reply.status))]
        args += self.exprs.options(json=reply.json_body, text=reply.text)
        args += [keyword("headers", headers(self.exprs, reply.headers))] if reply.headers else []
        args += self.numbers(after=reply.after, times=reply.times)
        chances = constants({"probability": reply.probability, "cut": reply.cut})
        return planc("reply", *args, *chances)

    def machine(self, node: m.StateMachine) -> list[Argument]:
        args = [Argument(Constant(node.name))]
        args += self.exprs.options(on=node.cluster, of=node.service, client=node.client)
        args += self.exprs.options(state=node.state)
        args += constants({"initial": node.initial})
        transitions = [
            planc(
                "transition",
                strings(each.sources),
                Constant(each.target),
                constant("by", each.event),
            )
            for each in node.transitions
        ]
        return [*args, keyword("transitions", List(positional(*transitions)))]

    def interleaving(self, node: m.Interleaving) -> Call:
        turns = [
            planc(
                "turn",
                Constant(each.session),
                self.exprs.sql(each.query),
                *self.exprs.options(returns=each.returns),
            )
            for each in node.turns
        ]
        given = List(positional(*(self.exprs.sql(each) for each in node.given)))
        args = [keyword("given", given)] if node.given else []
        return planc("interleaving", Constant(node.title), *turns, *args)

    # --- argument helpers -------------------------------------------------------------------------

    def times(self, **seconds: float | m.Expression | None) -> list[Argument]:
        """Return keyword arguments for the times that are not None."""
        return [
            keyword(name, self.exprs.lower(e) if isinstance(e, m.Item) else literal(e, "duration"))
            for name, e in seconds.items()
            if e is not None
        ]

    def numbers(self, **values: m.Expression | None) -> list[Argument]:
        return [keyword(name, self.exprs.number(value)) for name, value in values.items() if value]

    def pairs(self, name: str, pairs: Pairs) -> list[Argument]:
        return self.table(name, {key: self.exprs.lower(value) for key, value in pairs})

    def table(self, name: str, values: dict[str, Code]) -> list[Argument]:
        code = Dict(tuple(entry(key, value) for key, value in values.items()))
        return [keyword(name, code)] if values else []

    def list_argument(self, name: str, values: Sequence[Code]) -> list[Argument]:
        return [keyword(name, List(positional(*values)))] if values else []


def constant(name: str, value: Value) -> Argument:
    return keyword(name, Constant(value))


def durations(**seconds: float | None) -> list[Argument]:
    return quantities("duration", **seconds)


def quantities(type_name: str, **values: float | None) -> list[Argument]:
    """Return keyword arguments with units for the values that are not None."""
    return [
        keyword(name, literal(value, type_name))
        for name, value in values.items()
        if value is not None
    ]


def constants(values: Mapping[str, Value]) -> list[Argument]:
    """Return keyword arguments for those values that are not None."""
    return [constant(name, value) for name, value in values.items() if value is not None]
