"""Prose description of a plan for `planc explain`, with one paragraph per scenario.

All numbers and names come from the plan, and statements that already read as English are quoted.
Only addresses and the implementation of calls are omitted.
"""

from collections.abc import Iterator, Sequence

from planc import model as m
from planc.model.titled_parts import sections
from planc.tools.show.load_prose import explain_load
from planc.tools.show.operation_prose import explain_operations
from planc.tools.show.statement_prose import StatementDescriber
from planc.tools.show.text_formatting import SourceText, seconds
from planc_vocabulary.phrases import join_words, plural


def explain(plan: m.Plan, source_text: SourceText, only: Sequence[m.Scenario] = ()) -> str:
    """Return a plan as Markdown, with all of its scenarios or `only` some."""
    return _PlanDescriber(plan, source_text).plan_text(only or plan.scenarios)


class _PlanDescriber(StatementDescriber):
    def plan_text(self, scenarios: Sequence[m.Scenario]) -> str:
        plan = self.plan
        parts = [f"# {plan.title}", ""]
        if plan.about:
            parts += [plan.about, ""]
        parts += [self.header(), ""]
        if shared_declarations := self.shared_declarations():
            parts += [shared_declarations, ""]
        if operations := list(explain_operations(plan)):
            parts += [
                "The workloads and checkers interpret the operations as follows:",
                "",
                *operations,
                "",
            ]
        if faults := self.faults():
            parts += ["The plan declares these faults and steps:", "", *faults, ""]
        for each in scenarios:
            parts += [f"## {each.name}", "", self.scenario(each), "", *explain_load(plan, each), ""]
        return "\n".join(parts)

    def header(self) -> str:
        plan = self.plan
        owner = f" Owner: {plan.owner}." if plan.owner else ""
        number = len(plan.scenarios)
        tests = plural(number, "scenario")
        return f"This plan has {tests}; a failure would be of {plan.severity} severity.{owner}"

    # --- declarations ---

    def shared_declarations(self) -> str:
        """Describe the clusters, workloads and mocks that all scenarios share."""
        description: list[str] = []
        for each in self.plan.declarations:
            match each:
                case m.Workload() | m.Suite() if each.is_own:
                    continue
                case m.Cluster() if each.key not in self.plan.superseded:
                    description.append(self.cluster(each))
                case m.Workload():
                    description.append(self.workload(each))
                case m.Suite(name=name, cluster=cluster):
                    description.append(
                        f"`{name}` runs {self.code(each.command)} against `{cluster.name}`. "
                        "It must pass, except under the faults of a run with a duration. "
                        "It may run once more against a broken stub, where it must fail."
                    )
                case m.Mock() if not any(each in e.own_mocks for e in self.plan.scenarios):
                    description.append(self.mock(each))
        # The configurations of a plan share most of these sentences.
        return " ".join(dict.fromkeys(description))

    def adjustments(self, scenario: m.Scenario) -> Iterator[str]:
        """Describe the workloads and clients that a scenario or its runs adjust."""
        keys = list(dict.fromkeys(m.references(tuple(m.walk_scenario(self.plan, scenario)))))
        for key in keys:
            match each := self.plan.find(key):
                case m.Workload(is_own=True):
                    yield f"Here, {self.workload(each)}"
                    keys += [] if each.client.key in keys else [each.client.key]
                case m.Client(is_own=True) | m.Suite(is_own=True) if each.span != scenario.span:
                    yield f"Here, `{each.name}` is `{' '.join(self.text(each).split())}`."

    def mock(self, mock: m.Mock) -> str:
        sentences = [f"The mock `{mock.name}` replaces a service."]
        for route in mock.routes:
            if sum(each.probability is None for each in route.replies) > 1:
                sentences.append(f"It answers in sequence: `{self.text(route)}`.")
        clusters = {each.cluster.name for each in m.walk(mock) if isinstance(each, m.Forwarding)}
        sentences += [f"It forwards requests to `{name}`." for name in sorted(clusters)]
        return " ".join(sentences)

    def faults(self) -> list[str]:
        """Describe each declared fault once."""
        description = []
        for each in self.plan.declarations:
            if isinstance(each, m.FaultDeclaration):
                name = each.name.replace("_", " ")
                parameter_clause = (
                    f" of {join_words(list(each.parameters))}" if each.parameters else ""
                )
                description.append(f"- *{name}*{parameter_clause}: {self.block(each.body)}")
        return description

    def changed_parameters(self, cluster: m.Cluster, original: m.Reference) -> list[str]:
        declared = self.plan.declaration(original.key)
        kept = declared.settings if isinstance(declared, m.Cluster) else ()
        return [
            f"The parameter `{name}` of the cluster `{cluster.name}` is {self.text(value)}."
            for name, value in cluster.settings
            if (name, value) not in kept
        ]

    def cluster(self, cluster: m.Cluster) -> str:
        members = []
        for each in cluster.members:
            # The count of a default cluster has no text of its own, even after an `extend`.
            is_written = not cluster.stack and each.count.span != each.span
            count = self.text(each.count) if is_written else str(len(cluster.node_names))
            where = f" in zone {each.zone}" if each.zone else ""
            spare = "spare " if each.spare else ""
            noun = "node" if count == "1" else "nodes"
            service = self.plan.declaration(each.service.key)
            lifecycle = _lifecycle(service) if isinstance(service, m.Service) else ""
            if isinstance(service, m.Service) and (image := service.image):
                source = self.text(image.name) if image.name else f"built from `{image.context}`"
                lifecycle = f" in the image {source}{lifecycle}"
            members.append(f"{count} {spare}{noun} of `{each.service.name}`{lifecycle}{where}")
        description = f"The cluster `{cluster.name}` has {join_words(members)}"
        if cluster.links is not None:
            links = cluster.links
            jitter = f" +/- {seconds(links.jitter)}" if links.jitter else ""
            loss = f" and loses {links.loss * 100:.6g}% of the packets" if links.loss else ""
            description += (
                f"; without faults, its network has a delay of {seconds(links.delay)}{jitter}{loss}"
            )
        if cluster.depends:
            waits = [f"`{e.cluster.name}` {_CONDITIONS[e.condition]}" for e in cluster.depends]
            description += f". It starts when {join_words(waits)}"
        if cluster.aliases:
            description += f". It is also named {join_words([f'`{e}`' for e in cluster.aliases])}"
        for alias in cluster.node_aliases:
            verb = "follows the role" if alias.is_role else "resolves to"
            description += f". The name `{alias.name}` {verb} `{alias.to}`"
        description += self.target(cluster)
        keys = dict.fromkeys(each.service.key for each in cluster.members if not each.spare)
        for owner in (*map(self.plan.declaration, keys), cluster):
            if isinstance(owner, m.Service | m.Cluster) and owner.after_ready:
                description += (
                    f". When it is ready: {self.block(owner.after_ready.body).rstrip('.')}"
                )
        return f"{description}."

    def target(self, cluster: m.Cluster) -> str:
        description = ""
        if pods := cluster.pods:
            kind = _POD_KINDS[pods.form]
            description += f". On Kubernetes, they are the pods {kind} {self.text(pods.name)}"
        if release := cluster.release:
            files = [release.chart] if release.chart else release.manifests
            source = join_words([f"`{each.path}`" for each in files])
            description += f", deployed from {'the chart ' * bool(release.chart)}{source}"
        if cluster.addresses:
            servers = join_words([self.text(each) for each in cluster.addresses])
            description += f". On `external`, they are the running servers {servers}"
        return description

    def workload(self, load: m.Workload) -> str:
        default = load.default_clients(self.plan.find(load.cluster.key))
        clients = self.text(load.clients) if load.clients else str(default)
        if (ramp := load.client_ramp) and ramp.end:
            clients = f"{self.text(ramp.start)} to {self.text(ramp.end)}"
        noun = "client" if clients == "1" else "clients"
        subject = f"`{load.name}` runs {clients} {noun} against `{load.cluster.name}`"
        if load.is_implied:
            pace = "at the rate of its `run`, or else one request after another"
        elif load.rate is None:
            pace = "each waiting for a response before it sends the next request"
        elif load.rate.end is None:
            pace = f"sending requests at {self.text(load.rate.start)} regardless of responses"
        else:
            pace = (f"sending requests at {self.text(load.rate.start)}, rising to "
            f"{self.text(load.rate.end)}, regardless of responses")  # fmt: skip
        mix = [f"{share * 100:.6g}% {name}" for name, share in load.mix]
        description = f"{subject}, {pace}{': ' + join_words(mix) if mix else ''}."
        for each in load.subscribers:
            description += (
                f" {self.text(each.count)} subscribers of each key listen to "
                f"`{each.client.name}.{each.operation}`"
                + (f" and reconnect every {each.reconnect:g} s." if each.reconnect else ".")
            )
        if load.values is None or load.values.described is None:
            return description
        return f"{description} It writes {self.generated(load.values.form, load.values.described)}."

    # --- scenarios ------------------------------------------------------------------------------

    def scenario(self, scenario: m.Scenario) -> str:
        description = [
            *self.conditions(scenario),
            *self.body(scenario),
            *self.claims(scenario),
        ]
        return " ".join(description)

    def body(self, scenario: m.Scenario) -> list[str]:
        description: list[str] = []
        for part, statements in sections(scenario):
            if part is not None:
                description.append(f'In the part "{part.title}":')
            elif description:
                description.append("After that part:")
            description += self.statements(statements)
        return description

    def conditions(self, scenario: m.Scenario) -> list[str]:
        description = []
        if scenario.cases is not None:
            rows = len(scenario.cases.rows)
            columns = join_words([f"`{each}`" for each in scenario.cases.columns])
            table = f"`{scenario.cases.file}`, with" if scenario.cases.file else "a table of"
            description.append(f"Once for each of the {rows} rows of {table} {columns}:")
            description += [
                f"Row {number} is expected to fail because of a known bug: {row.xfail}."
                for number, row in enumerate(scenario.cases.details, 1)
                if row.xfail
            ]
        for loop in scenario.loops:
            description.append(f"For each `{loop.name}` of {self.text(loop.values)}:")
        for own in scenario.own_clusters:
            if own.original is None:
                description.append(self.cluster(own))
            else:
                description += self.changed_parameters(own, own.original)
        description += self.adjustments(scenario)
        for mock in scenario.own_mocks:
            routes = join_words([f"`{self.text(route)}`" for route in mock.routes])
            description.append(self.mock(mock))
            description += [f"In this scenario, it answers {routes}."] if routes else []
        if scenario.only_on:
            description.append(f"This runs only on {join_words(list(scenario.only_on))}.")
        if scenario.xfail:
            description.append(f"It is expected to fail because of a known bug: {scenario.xfail}.")
        if scenario.mortal:
            description.append("Its nodes may exit on their own.")
        if scenario.allows_idle_faults:
            description.append("It can pass even if a fault has no effect.")
        for line in scenario.allows_of_requests:
            description.append(f"It says `{line.allowance}`: {line.reason}.")
        for backend, reason in scenario.skip_on:
            description.append(f"It is skipped on {backend}{f': {reason}' if reason else ''}.")
        return description

    def claims(self, scenario: m.Scenario) -> list[str]:
        description = []
        if scenario.timeout is not None:
            description.append(f"The scenario must finish within {seconds(scenario.timeout)}.")
        if scenario.covers:
            description.append(f"This covers {join_words(list(scenario.covers))}.")
        if scenario.catches:
            plants = {plant.name: plant.sentence for each in self.declared.values()
                      if isinstance(each, m.Service) for plant in each.plants}  # fmt: skip
            bugs = [f"`{each}` ({plants[each]})" if each in plants else f"`{each}`"
                    for each in scenario.catches]  # fmt: skip
            description.append(f"It would catch a system with the bug {join_words(bugs, 'or')}.")
        return description


_POD_KINDS = {
    "statefulset": "of the StatefulSet",
    "deployment": "of the Deployment",
    "selector": "that match",
}
_CONDITIONS = {"started": "has started", "ready": "is ready", "completed": "has completed"}


def _lifecycle(service: m.Service) -> str:
    """Describe `job`, `restart` and `tolerates` in parentheses, or return "" without them."""
    notes = ["a job"] if service.job else []
    if (policy := service.restart) and policy.when != "no":
        limit = f", at most {policy.limit} times" if policy.limit else ""
        notes.append(
            f"restarted after {'a failure' if policy.when == 'on-failure' else 'any exit'}{limit}"
        )
    if tolerance := service.tolerates:
        down = "" if tolerance.down is None else f", with at most {tolerance.down} down at once"
        notes.append(f"tolerates {join_words(list(tolerance.kinds)).replace('_', ' ')}{down}")
    return f" ({'; '.join(notes)})" if notes else ""
