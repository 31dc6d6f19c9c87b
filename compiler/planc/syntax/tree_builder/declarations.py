"""Parser callbacks that build the syntax tree nodes of file headers, declarations and their
settings.
"""

from __future__ import annotations

from typing import Any

from planc.source.span import Span
from planc.syntax import nodes as n
from planc.syntax.tree_builder.base import Children, plain_text
from planc.syntax.tree_builder.statements import Statements
from planc.vocabulary.keywords import (
    CLIENT_PROTOCOLS,
    DISTRIBUTIONS,
    RESTART_POLICIES,
    START_CONDITIONS,
)
from planc.vocabulary.plugins import plugin_names
from planc_formats.compose import is_compose_file
from planc_vocabulary.protocols import GROUP
from planc_vocabulary.tls_file_names import CLIENT_CERTIFICATES, VERSIONS


class Declarations(Statements):
    def method(self, name: str) -> Any:
        if name in ("setting_setup_once", "setting_setup_always"):
            is_once = name == "setting_setup_once"
            return lambda span, texts: n.Setting(span, "setup", (*texts, n.Bool(span, is_once)))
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
        return n.Header(span, "plan", children[0], tuple(children[1:]))

    def library_header(self, span: Span, children: Children) -> n.Header:
        return n.Header(span, "library", children[0])

    def use(self, span: Span, children: Children) -> n.Use | n.UseStack:
        path, files, profiles, without, alias = children
        if files or profiles or without or is_compose_file("".join(map(str, path.parts[-1:]))):
            return n.UseStack(span, path, files or (), profiles or (), without or (), alias)
        return n.Use(span, path, alias)

    def texts(self, span: Span, children: Children) -> tuple[n.Text, ...]:
        return tuple(children)

    def extend(self, span: Span, children: Children) -> n.Extend:
        return n.Extend(span, children[0], children[1], tuple(children[2:]))

    def port_number(self, span: Span, children: Children) -> n.Name:
        """Return a port that is given by its number, as a name that consists of digits."""
        value = children[0].value
        if not isinstance(value, int) or not 0 < value < 65536:
            self.report("PLC0404", span, f"`{value}` is not a port number from 1 to 65535")
        return n.Name(span, str(int(value)))

    def allow(self, span: Span, children: Children) -> n.Allow:
        return n.Allow(span, children[0], children[1])

    # --- ids ---

    def ids(self, span: Span, children: Children) -> tuple[n.Name, ...]:
        return tuple(children)

    outcomes = ids

    def outcome(self, span: Span, children: Children) -> n.Name:
        return n.Name(span, " ".join(word for word in children if word is not None))

    fault_name = outcome

    def tolerates(self, span: Span, children: Children) -> n.Tolerates:
        return n.Tolerates(span, tuple(children[:-1]), children[-1])

    def requirement_id(self, span: Span, children: Children) -> n.Name:
        return n.Name(span, children[0])

    def requirements(self, span: Span, children: Children) -> tuple[n.Name, ...]:
        """Return the IDs. One with an interpolation is empty, which the analysis reports."""
        return tuple(
            n.Name(each.span, plain_text(each) or "") if isinstance(each, n.Text) else each
            for each in children
        )

    def ids_covers(self, span: Span, children: Children) -> n.Ids:
        return n.Ids(span, "covers", children[0])

    def ids_catches(self, span: Span, children: Children) -> n.Ids:
        return n.Ids(span, "catches", children[0])

    def ids_tags(self, span: Span, children: Children) -> n.Ids:
        return n.Ids(span, "tags", children[0])

    def ids_only(self, span: Span, children: Children) -> n.Ids:
        return n.Ids(span, "only on", children[0])

    def ids_skip(self, span: Span, children: Children) -> n.Ids:
        return n.Ids(span, "skip on", children[0], children[1])

    def ids_unknown(self, span: Span, children: Children) -> n.Ids:
        return n.Ids(span, "unknown on", children[0])

    def ids_fail(self, span: Span, children: Children) -> n.Ids:
        return n.Ids(span, "fail on", children[0])

    def ids_ok(self, span: Span, children: Children) -> n.Ids:
        return n.Ids(span, "ok on", children[0])

    def ids_absent(self, span: Span, children: Children) -> n.Ids:
        return n.Ids(span, "absent on", children[0])

    # --- services ---

    def service(self, span: Span, children: Children) -> n.Service:
        return n.Service(span, children[0], tuple(children[1:]))

    def file_of_text(self, span: Span, children: Children) -> n.FileLine:
        path, text, mode = children
        return n.FileLine(span, path, text, None, mode)

    def file_of_project(self, span: Span, children: Children) -> n.FileLine:
        path, source, mode = children
        return n.FileLine(span, path, None, source, mode)

    def ports(self, span: Span, children: Children) -> n.Ports:
        return n.Ports(span, tuple(children))

    def port(self, span: Span, children: Children) -> n.Port:
        return n.Port(span, *children)

    def tls_port(self, span: Span, children: Children) -> n.Port:
        name, number = children
        return n.Port(span, name, number, tls=True)

    def needs_binary(self, span: Span, children: Children) -> n.Needs:
        sources = tuple(child for child in children if isinstance(child, n.Source))
        return n.Needs(span, "binary", self.module(span, children[: -len(sources)]), sources)

    def needs_module(self, span: Span, children: Children) -> n.Needs:
        return n.Needs(span, "module", children[0], tuple(children[1:]))

    def module(self, span: Span, children: Children) -> str:
        return ".".join(part.id for part in children)

    def source_wheel(self, span: Span, children: Children) -> n.Source:
        return n.Source(span, "wheel", children[0])

    def source_package(self, span: Span, children: Children) -> n.Source:
        return n.Source(span, "package", children[0])

    def source_path(self, span: Span, children: Children) -> n.Source:
        return n.Source(span, "path", children[0])

    def tcp_check(self, span: Span, children: Children) -> n.TcpCheck:
        return n.TcpCheck(span, children[0])

    def log_check(self, span: Span, children: Children) -> n.LogCheck:
        return n.LogCheck(span, children[0])

    def ready(self, span: Span, children: Children) -> n.Ready:
        return n.Ready(span, *children)

    def status_call(self, span: Span, children: Children) -> n.ClientCall:
        return self.client_call(span, [*children, None, None])

    def status(self, span: Span, children: Children) -> n.Status:
        return n.Status(span, children[0], children[1])

    def metrics(self, span: Span, children: Children) -> n.Metrics:
        return n.Metrics(span, children[0], children[1])

    def role(self, span: Span, children: Children) -> n.Role:
        return n.Role(span, children[0], children[1])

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

    def job(self, span: Span, children: Children) -> n.Job:
        return n.Job(span, children[0])

    def restart_policy(self, span: Span, children: Children) -> n.RestartPolicy:
        self.known_word(children[0], RESTART_POLICIES, "restart policy")
        return n.RestartPolicy(span, *children)

    def plant(self, span: Span, children: Children) -> n.Plant:
        settings = tuple(each for each in children[2:] if isinstance(each, n.Setting))
        return n.Plant(span, children[0], children[1], settings)

    def hook(self, span: Span, children: Children) -> n.Hook:
        return n.Hook(span, children[0], children[1])

    def hook_with_undo(self, span: Span, children: Children) -> n.Hook:
        name, request, *undo = children
        return n.Hook(span, name, request, next(iter(undo), None), has_undo=True)

    # --- clusters ---

    def cluster(self, span: Span, children: Children) -> n.Cluster:
        return n.Cluster(span, children[0], tuple(children[1:]))

    def nodes(self, span: Span, children: Children) -> n.Nodes:
        count, service, label, zone = children
        return n.Nodes(span, count, service, label, zone and zone.id)

    def spare(self, span: Span, children: Children) -> n.Nodes:
        count, service, label, zone = children
        return n.Nodes(span, count, service, label, zone and zone.id, spare=True)

    def depends(self, span: Span, children: Children) -> n.Depends:
        return n.Depends(span, tuple(children))

    def dependency(self, span: Span, children: Children) -> n.Dependency:
        if children[1] is not None:
            self.known_word(children[1], START_CONDITIONS, "start condition")
        return n.Dependency(span, *children)

    def after_ready(self, span: Span, children: Children) -> n.AfterReady:
        return n.AfterReady(span, children[0])

    def normal_links(self, span: Span, children: Children) -> n.NormalLinks:
        return n.NormalLinks(span, *children)

    # --- clients ---

    def client(self, span: Span, children: Children) -> n.Client:
        name, protocol, reference, port, *body = children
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
        return n.ClientToken(span, self.client_call(span, [*children, None, None]))

    def client_token_once(self, span: Span, children: Children) -> n.ClientToken:
        return n.ClientToken(span, self.client_token(span, children).call, once=True)

    def operation(self, span: Span, children: Children) -> n.Operation:
        name, parameter_pairs, verb, action, *options = children
        parameters = tuple(parameter for _, parameter in parameter_pairs)
        roles = tuple(role for role, _ in parameter_pairs)
        if isinstance(action, n.HttpCall):
            self.check_path(action.url, tuple(each.id for each in parameters))
        return n.Operation(span, name, parameters, action, roles, verb, **self.options(options))

    def meanings(self, span: Span, children: Children) -> tuple[Any, ...]:
        return tuple(children)

    def meant(self, span: Span, children: Children) -> tuple[n.Name | None, n.Name]:
        first, second = children
        return (None, first) if second is None else (first, second)

    def redis_command(self, span: Span, children: Children) -> n.RedisCommand:
        return n.RedisCommand(span, children[0].items)

    def tcp_line(self, span: Span, children: Children) -> n.TcpLine:
        return n.TcpLine(span, children[0])

    def sql_query(self, span: Span, children: Children) -> n.SqlQuery:
        [query_value] = children
        return n.SqlQuery(
            span, query_value.items if isinstance(query_value, n.ListLiteral) else (query_value,)
        )

    def sql_transaction(self, span: Span, children: Children) -> n.SqlTransaction:
        return n.SqlTransaction(span, tuple(children))

    def named(self, span: Span, children: Children) -> n.Named:
        return n.Named(span, *children)

    # --- workloads ---

    def workload(self, span: Span, children: Children) -> n.Workload:
        return n.Workload(span, children[0], children[1], tuple(children[2:]))

    def rate(self, span: Span, children: Children) -> n.Rate:
        return n.Rate(span, *children)

    def mix(self, span: Span, children: Children) -> n.Mix:
        return n.Mix(span, tuple(children))

    def mix_part(self, span: Span, children: Children) -> tuple[n.Name, n.Expr]:
        return children[0], children[1]

    def steps(self, span: Span, children: Children) -> n.TransactionSteps:
        count, *parts = children
        return n.TransactionSteps(span, count, tuple(each for each in parts if each))

    def keys(self, span: Span, children: Children) -> n.Keys:
        count, distribution, parameter, name = children
        self.known_word(distribution, DISTRIBUTIONS, "key distribution")
        return n.Keys(span, count, distribution.id, parameter, name)

    def values_unique(self, span: Span, children: Children) -> n.Values:
        return n.Values(span, "unique")

    def values_size(self, span: Span, children: Children) -> n.Values:
        return n.Values(span, "size", children[0])

    def values_like(self, span: Span, children: Children) -> n.Values:
        return n.Values(span, "like", described=children[0])

    def values_unlike(self, span: Span, children: Children) -> n.Values:
        return n.Values(span, "unlike", described=children[0])

    def values_python(self, span: Span, children: Children) -> n.Values:
        return n.Values(span, "python", described=children[0])

    # --- faults, mocks, state machines, scenarios ---

    def steps_declaration(self, span: Span, children: Children) -> n.FaultDeclaration:
        return n.FaultDeclaration(span, children[0], children[1] or (), children[2], is_fault=False)

    def fault_declaration(self, span: Span, children: Children) -> n.FaultDeclaration:
        return n.FaultDeclaration(span, children[0], children[1] or (), children[2])

    def mock(self, span: Span, children: Children) -> n.Mock:
        return n.Mock(span, children[0], tuple(children[1:]))

    def mock_route(self, span: Span, children: Children) -> n.MockRoute:
        return n.MockRoute(span, children[0], children[1], tuple(children[2:]))

    def reply(self, span: Span, children: Children) -> n.MockReply:
        probability, status, *options = children
        values = self.options(options)
        return n.MockReply(span, probability, status, text=values.pop("body", None), **values)

    def machine(self, span: Span, children: Children) -> n.Machine:
        name, on_cluster, of, *body = children
        return n.Machine(span, name, of, on_cluster, tuple(body))

    def of_service(self, span: Span, children: Children) -> bool:
        return False

    def on_cluster(self, span: Span, children: Children) -> bool:
        return True

    def transition(self, span: Span, children: Children) -> n.Transition:
        *sources, target, event = children
        return n.Transition(span, tuple(sources), target, event)

    def schedule(self, span: Span, children: Children) -> n.Schedule:
        return n.Schedule(span, children[0], tuple(children[1:]))

    def interleaving(self, span: Span, children: Children) -> n.Interleaving:
        return n.Interleaving(span, children[0], tuple(children[1:]))

    def turn(self, span: Span, children: Children) -> n.ScheduleStep:
        session, query, returns = children
        return n.ScheduleStep(span, session.id, query, returns)

    def scenario(self, span: Span, children: Children) -> n.Scenario:
        title, *rest = children
        loops = tuple(each for each in rest if isinstance(each, n.ForEach))
        return n.Scenario(span, title, loops, tuple(rest[len(loops) :]))

    def for_each(self, span: Span, children: Children) -> n.ForEach:
        return n.ForEach(span, children[0], children[1])

    def cases(self, span: Span, children: Children) -> n.Cases:
        columns, *rows = children
        valid_rows = []
        for row in rows:
            if len(row) == len(columns):
                valid_rows.append(row)
                continue
            place = row[0].span.to(row[-1].span)
            self.report(
                "PLC0144",
                place,
                f"the row has {len(row)} cells, but the table has {len(columns)} columns",
                label=f"expected {len(columns)} cells",
                help="write one value for each column",
            )
        return n.Cases(span, columns, tuple(valid_rows))

    def case_columns(self, span: Span, children: Children) -> tuple[n.Name, ...]:
        return tuple(children)

    def case_row(self, span: Span, children: Children) -> tuple[n.Expr, ...]:
        return tuple(children)


def _setting(word: str) -> Any:
    return lambda span, children: n.Setting(span, word, tuple(e for e in children if e is not None))
