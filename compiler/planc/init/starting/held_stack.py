"""A stack that stays up while `planc init` records and replays requests."""

from collections.abc import Callable

from planc.init.starting.stack_names import StackNames
from planc.init.starting.stack_session import StackSessions
from planc.live.held_cluster import HeldCluster
from planc_formats.compose.stack import Stack, plan_name
from planc_runtime.remote.tunnel import HeldNode


def hold(
    sessions: StackSessions, declarations: str, stack: Stack, use: Callable[[HeldCluster], None]
) -> None:
    """Start a stack, use it, and remove it.

    `declarations` is plan text with the `use` of the stack. The caller provides the context of
    `Place.sessions`. Raises UsageError, NotObserved and KeyboardInterrupt.
    """
    names = StackNames(stack)
    # A scenario starts the clusters that it mentions.
    groups = (names.group(name) for name, service in stack.services.items() if service.replicas)
    waits = (f"wait until count(nodes({group})) >= 0 within 60s" for group in groups)
    # A service that seeds the database exits, and need not be declared as a job.
    plan = "\n".join(['plan "Recording"', declarations, 'scenario "up" {', "mortal", *waits, "}"])
    result = sessions.run(lambda _: plan, then=lambda cluster, _: use(cluster))
    if not result.was_held:
        raise result.error(stack)


def service_of(node: HeldNode) -> str:
    return node["cluster"].rpartition(".")[2]


def first_node(cluster: HeldCluster, service: str) -> HeldNode | None:
    return next((node for node in cluster.nodes if service_of(node) == plan_name(service)), None)
