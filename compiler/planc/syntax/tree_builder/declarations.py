"""Parser callbacks that build the syntax tree nodes of file headers, declarations and their
settings.
"""

from itertools import pairwise
from typing import Any

from planc.source.span import Span
from planc.syntax import nodes as n
from planc.syntax.traversal import with_fields
from planc.syntax.tree_builder.base import Children, Option, plain_text
from planc.syntax.tree_builder.plain_rules import constant, node, node_with_items, sequence
from planc.syntax.tree_builder.statements import Statements
from planc.vocabulary.keywords import (
    CLIENT_PROTOCOLS,
    DISTRIBUTIONS,
    RESTART_POLICIES,
    START_CONDITIONS,
)
from planc_vocabulary.compose_files import is_compose_file
from planc_vocabulary.protocols import GROUP
from planc_vocabulary.tls_file_names import CLIENT_CERTIFICATES, VERSIONS
lazy from planc.vocabulary.plugins import plugin_names

_OPERATION_CLAUSES = ("returns", "fails_when", "unknown_when", "only_when", "resume")
_READY_SECONDS = 10


class Declarations(Statements):
    library_header = node(n.Header, "library")
    texts = sequence
    extend = node_with_items(n.Extend, after=2)
    allow = node(n.Allow)

    def method(self, name: str) -> Any:
        if name in ("setting_setup_once", "setting_setup_always"):
            is_once = name == "setting_setup_once"
            return lambda span, texts: n.Setting(span, "setup", (*texts, n.Bool(span, is_once)))
        if name == "setting_session_lease":
            return lambda span, length: n.Setting(span, "lease", (*length, n.Bool(span, True)))
        if name.startswith("setting_"):
            return _setting(name.removeprefix("setting_"))
        if name.startswith("request_"):
            form = name.removeprefix("request_")
            return lambda span, children: n.ProtocolRequest(span, form, tuple(children))
        return super().method(name)

    def file(self, span: Span, children: Children) -> Children:
        return children

    def interpolation(self, span: Span, children: Children) -> n.Expr:
        value: n.Expr = children[0]
        return value

    def plan_header(self, span: Span, children: Children) -> n.Header:
        title, *rest = children
        loops = tuple(each for each in rest if isinstance(each, n.ForEach))
        return n.Header(span, "plan", title, tuple(rest[len(loops) :]), loops)

    def use(self, span: Span, children: Children) -> n.Use | n.UseStack:
        path, files, profiles, without, alias = children
        if files or profiles or without or is_compose_file("".join(map(str, path.parts[-1:]))):
            return n.UseStack(span, path, files or (), profiles or (), without or (), alias)
        return n.Use(span, path, alias)

    def port_number(self, span: Span, children: Children) -> n.Name:
        """Return a port that is given by its number, as a name that consists of digits."""
        value = children[0].value
        if not isinstance(value, int) or not 0 < value < 65536:
            self.report("PLC0404", span, f"`{value}` is not a port number from 1 to 65535")
        return n.Name(span, str(int(value)))

    # --- ids ---

    ids = sequence
    outcomes = sequence
    requirement_id = node(n.Name)
    ids_covers = node(n.Ids, "covers")
    ids_catches = node(n.Ids, "catches")
    ids_tags = node(n.Ids, "tags")
    ids_only = node(n.Ids, "only on")
    ids_skip = node(n.Ids, "skip on")
    ids_unknown = node(n.Ids, "unknown on")
    ids_fail = node(n.Ids, "fail on")
    ids_ok = node(n.Ids, "ok on")
    ids_absent = node(n.Ids, "absent on")

    def outcome(self, span: Span, children: Children) -> n.Name:
        return n.Name(span, " ".join(word for word in children if word is not None))

    fault_name = outcome

    def tolerates(self, span: Span, children: Children) -> n.Tolerates:
        return n.Tolerates(span, tuple(children[:-1]), children[-1])

    def requirements(self, span: Span, children: Children) -> tuple[n.Name, ...]:
        """Return the IDs. One with an interpolation is empty, which the analysis reports."""
        return tuple(
            n.Name(each.span, plain_text(each) or "") if isinstance(each, n.Text) else each
            for each in children
        )

    # --- services ---

    service = node_with_items(n.Service, after=1)
    ports = node_with_items(n.Ports)
    source_wheel = node(n.Source, "wheel")
    source_package = node(n.Source, "package")
    source_path = node(n.Source, "path")
    log_check = node(n.LogCheck)
    status = node(n.Status)
    metrics = node(n.Metrics)
    role = node(n.Role)
    job = node(n.Job)
    hook = node(n.Hook)

    def ready(self, span: Span, children: Children) -> n.Ready:
        """A missing deadline becomes the default one, which has no width in the source."""
        probe, has, within = children
        if within is None and getattr(probe, "timeout", None):
            self.report(
                "PLC0118",
                self.span(span.end, span.end),
                "`timeout` limits one request, so this probe also needs a deadline",
                label="`within` is missing",
                help="add `within DURATION` at the end of the line",
            )
        default = n.Quantity(self.span(span.end, span.end), _READY_SECONDS, "s")
        return n.Ready(span, probe, has, within or default)

    def file_of_text(self, span: Span, children: Children) -> n.FileLine:
        path, text, mode = children
        return n.FileLine(span, path, text, None, mode)

    def file_of_project(self, span: Span, children: Children) -> n.FileLine:
        path, source, mode = children
        return n.FileLine(span, path, None, source, mode)

    def port(self, span: Span, children: Children) -> n.Port:
        name, number, tls, when = children
        return n.Port(span, name, number, tls is not None, when)

    def needs_binary(self, span: Span, children: Children) -> n.Needs:
        sources = tuple(child for child in children if isinstance(child, n.Source))
        return n.Needs(span, "binary", self.module(span, children[: -len(sources)]), sources)

    def needs_module(self, span: Span, children: Children) -> n.Needs:
        return n.Needs(span, "module", children[0], tuple(children[1:]))

    def module(self, span: Span, children: Children) -> str:
        return ".".join(part.id for part in children)

    def status_call(self, span: Span, children: Children) -> n.ClientCall:
        return self.client_call(span, children)

    def stop_policy(self, span: Span, children: Children) -> n.Stop:
        signal, second, after = children
        if second not in (None, "SIGKILL"):
            self.report(
                "PLC0143",
                span,
                f"only SIGKILL can follow, not {second}",
                label="the second signal",
                help=f"write `stop {signal}, then SIGKILL after ...`",
            )
        return n.Stop(span, signal, after)

    def restart_policy(self, span: Span, children: Children) -> n.RestartPolicy:
        self.known_word(children[0], RESTART_POLICIES, "restart policy")
        return n.RestartPolicy(span, *children)

    def plant(self, span: Span, children: Children) -> n.Plant:
        settings = tuple(each for each in children[2:] if isinstance(each, n.Setting))
        return n.Plant(span, children[0], children[1], settings)

    def hook_with_undo(self, span: Span, children: Children) -> n.Hook:
        name, request, *undo = children
        return n.Hook(span, name, request, next(iter(undo), None), has_undo=True)

    # --- clusters ---

    cluster = node_with_items(n.Cluster, after=1)
    depends = node_with_items(n.Depends)
    after_ready = node(n.AfterReady)
    normal_links = node(n.NormalLinks)

    def nodes(self, span: Span, children: Children) -> n.Nodes:
        count, service, label, zone = children
        return n.Nodes(span, count, service, label, zone and zone.id)

    def spare(self, span: Span, children: Children) -> n.Nodes:
        count, service, label, zone = children
        return n.Nodes(span, count, service, label, zone and zone.id, spare=True)

    def dependency(self, span: Span, children: Children) -> n.Dependency:
        if children[1] is not None:
            self.known_word(children[1], START_CONDITIONS, "start condition")
        return n.Dependency(span, *children)

    # --- clients ---

    meanings = sequence
    redis_command = node(n.RedisCommand)
    tcp_line = node(n.TcpLine)
    sql_transaction = node_with_items(n.SqlTransaction)
    named = node(n.Named)

    def client(self, span: Span, children: Children) -> n.Client:
        name, protocol, reference, port, *body = children
        if protocol is None:
            return n.Client(span, name, "http", None, port, tuple(body), has_over=False)
        if protocol.id not in CLIENT_PROTOCOLS and protocol.id not in (
            others := plugin_names(GROUP)
        ):
            self.known_word(protocol, (*CLIENT_PROTOCOLS, *others), "protocol")
        return n.Client(span, name, protocol.id, reference, port, tuple(body))

    def client_tls(self, span: Span, children: Children) -> n.ClientTls:
        version, name, certificate = children
        if version is not None:
            self.known_word(n.Name(span, str(version)), VERSIONS, "TLS version")
        if certificate is not None:
            self.known_word(certificate, tuple(CLIENT_CERTIFICATES), "client certificate mode")
        return n.ClientTls(span, version and str(version), name, certificate and certificate.id)

    def client_token(self, span: Span, children: Children) -> n.ClientToken:
        return n.ClientToken(span, self.client_call(span, children))

    def client_token_once(self, span: Span, children: Children) -> n.ClientToken:
        return n.ClientToken(span, self.client_token(span, children).call, once=True)

    def operation(self, span: Span, children: Children) -> n.Operation:
        name, declared, verb, *rest = children
        action, clauses = self.action_and_clauses(rest)
        parameters = tuple(parameter for _, parameter, _ in declared)
        roles = tuple(role for role, _, _ in declared)
        defaults = tuple(default for _, _, default in declared if default is not None)
        for (_, _, earlier), (_, parameter, default) in pairwise(declared):
            if earlier is not None and default is None:
                message = f"`{parameter.id}` has no default, but follows a parameter with one"
                help = "put the parameters with defaults last"
                self.report("PLC0156", parameter.span, message, help=help)
        if isinstance(action, n.HttpCall):
            self.check_path(action.url, tuple(each.id for each in parameters))
        return n.Operation(
            span, name, parameters, action, roles, verb, defaults=defaults, **clauses
        )

    def action_and_clauses(self, children: Children) -> tuple[Any, dict[str, Any]]:
        """Divide the clauses of an operation between its request and the operation itself."""
        has_action = bool(children) and not isinstance(children[0], Option | n.OutcomeRule)
        action, written = (children[0], children[1:]) if has_action else (None, children)
        options = [_as_option(each) for each in written]
        of_request = [each for each in options if each.name not in _OPERATION_CLAUSES]
        if action is None:
            for each in of_request:
                self.report_foreign_clause(each)
        elif of_request:
            span = self.span(action.span.start, of_request[-1].span.end)
            action = with_fields(self.with_clauses(action, of_request), span=span)
        return action, self.options(each for each in options if each.name in _OPERATION_CLAUSES)

    def meant(self, span: Span, children: Children) -> tuple[n.Name | None, n.Name, n.Expr | None]:
        first, second, default = children
        return (None, first, default) if second is None else (first, second, default)

    def sql_query(self, span: Span, children: Children) -> n.SqlQuery:
        [query_value] = children
        return n.SqlQuery(
            span, query_value.items if isinstance(query_value, n.ListLiteral) else (query_value,)
        )

    # --- workloads ---

    workload = node_with_items(n.Workload, after=2)
    rate = node(n.Rate)
    mix = node_with_items(n.Mix)
    values_unique = node(n.Values, "unique")
    values_size = node(n.Values, "size")

    def mix_part(self, span: Span, children: Children) -> tuple[n.Name, n.Expr]:
        return children[0], children[1]

    def steps(self, span: Span, children: Children) -> n.TransactionSteps:
        count, *parts = children
        return n.TransactionSteps(span, count, tuple(each for each in parts if each))

    def keys(self, span: Span, children: Children) -> n.Keys:
        count, distribution, parameter, name = children
        self.known_word(distribution, DISTRIBUTIONS, "key distribution")
        return n.Keys(span, count, distribution.id, parameter, name)

    def values_like(self, span: Span, children: Children) -> n.Values:
        return n.Values(span, "like", described=children[0])

    def values_unlike(self, span: Span, children: Children) -> n.Values:
        return n.Values(span, "unlike", described=children[0])

    def values_python(self, span: Span, children: Children) -> n.Values:
        return n.Values(span, "python", described=children[0])

    # --- faults, mocks, state machines, scenarios ---

    mock = node_with_items(n.Mock, after=1)
    mock_route = node(n.MockRoute)
    replies = sequence
    forwarding = node(n.Forwarding)
    of_service = constant(False)
    on_cluster = constant(True)
    schedule = node_with_items(n.Schedule, after=1)
    interleaving = node_with_items(n.Interleaving, after=1)
    for_each = node(n.ForEach)
    case_columns = sequence
    case_row = sequence

    def steps_declaration(self, span: Span, children: Children) -> n.FaultDeclaration:
        return n.FaultDeclaration(span, children[0], children[1] or (), children[2], is_fault=False)

    def fault_declaration(self, span: Span, children: Children) -> n.FaultDeclaration:
        return n.FaultDeclaration(span, children[0], children[1] or (), children[2])

    def reply(self, span: Span, children: Children) -> n.MockReply:
        probability, status, *options, times = children
        values = self.options(options)
        text = values.pop("body", None)
        return n.MockReply(span, probability, status, text=text, times=times, **values)

    def forwarded_reply(self, span: Span, children: Children) -> n.MockReply:
        probability, forwarding, after, times = children
        return n.MockReply(span, probability, forwarding, after=after, times=times)

    def next_reply(self, span: Span, children: Children) -> n.MockReply:
        reply: n.MockReply = children[0]
        return with_fields(reply, follows_then=True)

    def mock_fallback(self, span: Span, children: Children) -> n.Forwarding:
        return n.Forwarding(span, children[0].cluster, children[0].port)

    def machine(self, span: Span, children: Children) -> n.Machine:
        name, on_cluster, of, *body = children
        return n.Machine(span, name, of, on_cluster, tuple(body))

    def transition(self, span: Span, children: Children) -> n.Transition:
        *sources, target, event = children
        return n.Transition(span, tuple(sources), target, event)

    def turn(self, span: Span, children: Children) -> n.ScheduleStep:
        session, query, returns = children
        return n.ScheduleStep(span, session.id, query, returns)

    def scenario(self, span: Span, children: Children) -> n.Scenario:
        title, *rest = children
        loops = tuple(each for each in rest if isinstance(each, n.ForEach))
        return n.Scenario(span, title, loops, tuple(rest[len(loops) :]))

    def cases(self, span: Span, children: Children) -> n.Cases:
        columns, *rows = children
        valid_rows, marks = [], []
        for items in rows:
            row = tuple(each for each in items if not isinstance(each, n.Ids | n.KnownBug))
            if len(row) == len(columns):
                valid_rows.append(row)
                marks.append(items[len(row) :])
                continue
            place = row[0].span.to(row[-1].span)
            self.report(
                "PLC0144",
                place,
                f"the row has {len(row)} cells, but the table has {len(columns)} columns",
                label=f"expected {len(columns)} cells",
                help="write one value for each column",
            )
        return n.Cases(span, columns, tuple(valid_rows), tuple(marks))

    def cases_from(self, span: Span, children: Children) -> n.Cases:
        return n.Cases(span, (), (), path=children[0])


def _as_option(clause: Option | n.OutcomeRule | n.Dialogue) -> Option:
    match clause:
        case n.OutcomeRule():
            return Option(f"{clause.word}_when", clause.span, clause.condition)
        case n.Dialogue():
            return Option("dialogue", clause.span, clause)
    return clause


def _setting(word: str) -> Any:
    return lambda span, children: n.Setting(span, word, tuple(e for e in children if e is not None))
