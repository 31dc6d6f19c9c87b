"""Installation and removal of the filters in the switch that refuse HTTP requests."""

from collections.abc import Sequence

from planc_runtime.linux.netns.traffic_steering import PortLink, Steering


class RequestRefusals:
    def __init__(self, steering: Steering) -> None:
        self._steering = steering
        self._faults: dict[int, tuple[Sequence[PortLink], str]] = {}
        self._begun = 0

    def begin(
        self, fault: int, links: Sequence[PortLink], share: float, status: int, seed: str
    ) -> None:
        self._faults[fault] = links, seed
        self._begun += 1
        self._steering.shape_port(fault, _both_ways(links), {}, seed)
        for a, b, _, only in links:
            own_seed = f"{seed}/requests/{self._begun}/{a}/{b}"
            settings = {"share": share, "status": status, "only": only, "seed": own_seed}
            self._steering.set_refuser(fault, (a, b), settings)

    def end(self, fault: int) -> int:
        """Return the number of requests that were refused."""
        links, seed = self._faults.pop(fault)
        count = sum(self._steering.set_refuser(fault, (a, b), None) for a, b, _, _ in links)
        self._steering.shape_port(fault, _both_ways(links), None, seed)
        return count


def _both_ways(links: Sequence[PortLink]) -> list[PortLink]:
    """The answers take the link back, with any other fault that it has."""
    return [each for a, b, _, _ in links for each in ((a, b, None, None), (b, a, None, None))]
