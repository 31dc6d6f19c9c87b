"""The cluster of a node. Nodes of different clusters may have the same name, such as `n1`."""

from typing import NamedTuple


class ClusterTag(NamedTuple):
    name: str | None = None
    """None if the cluster is not known, as in an imported history."""
    is_displayed: bool = False
    """True if the scenario has more than one cluster, so that a node's name alone is ambiguous."""

    def display_name(self, node: str) -> str:
        """Return the name of one of its nodes in messages and results, as a plan spells it.

        A node that is named like its cluster, as that of a Compose service is, needs no prefix.
        """
        return f"{self.name}.{node}" if self.is_displayed and node not in ("", self.name) else node


NO_CLUSTER = ClusterTag()
