"""The choice of the Services that stand for a plan's ports, in the shapes that charts have."""

import pytest

from planc_runtime.backends.kubernetes.services import choose, service_ports

POD = {
    "metadata": {
        "labels": {"app": "web", "pod-template-hash": "1"},
        "ownerReferences": [{"kind": "ReplicaSet", "name": "web-1", "controller": True}],
    },
    "spec": {
        "containers": [{"name": "web", "ports": [{"name": "app", "containerPort": 8080}]}],
        "initContainers": [
            {"restartPolicy": "Always", "ports": [{"name": "proxy", "containerPort": 8000}]}
        ],
    },
}
OPEN = (8000, 8080, 9000, 9090)


def service(name: str, *ports: tuple[str, int, int | str], **spec: object) -> dict:
    listed = [{"name": n, "port": port, "targetPort": target} for n, port, target in ports]
    own = {"selector": {"app": "web"}, "clusterIP": name, "ports": listed}
    return {"metadata": {"name": name}, "spec": own | spec}


RIGHT, WRONG, METRICS = ("", 80, 8080), ("", 80, 8081), ("metrics", 9090, 9090)
HEADLESS = service("a", RIGHT, clusterIP="None")
CASES = {
    "a number": ([service("web", RIGHT)], ["web:80"]),
    "a name": ([service("web", ("", 80, "app"))], ["web:80"]),
    "a wrong number": ([service("web", WRONG)], ["web:80"]),
    "a wrong name": ([service("web", ("", 80, "ap"))], ["web:80"]),
    "a wrong number after the metrics": ([service("web", METRICS, ("w", 80, 1))], ["web:80"]),
    "the port of the metrics": ([service("web", ("http", 80, 9090))], ["web:80"]),
    "a wrong selector": ([service("web", RIGHT, selector={"app": "x"})], ["web:80"]),
    "a namesake of another colour": (
        [service("web", RIGHT, selector={"app": "x"}), service("preview", RIGHT)],
        ["preview:80"],
    ),
    "a proxy in front": ([service("web", ("", 80, "proxy"))], ["web:80"]),
    "an unused TLS port": ([service("web", ("https", 443, 8443), ("w", 80, 8080))], ["web:80"]),
    "two Services": ([service("a", RIGHT), service("web", RIGHT)], ["web:80", "a:80"]),
    "a wrong one beside a right one": (
        [service("a", RIGHT), service("z", WRONG)],
        ["z:80", "a:80"],
    ),
    "an admin Service": ([service("a", ("http", 80, 9000)), service("z", RIGHT)], ["z:80"]),
    "a Service for scraping": ([service("a-metrics", RIGHT), service("z", WRONG)], ["z:80"]),
    "only metrics": ([service("web", METRICS)], []),
    "only a headless one": ([HEADLESS], ["a.shop.svc:8080"]),
    "a headless one beside a wrong one": ([HEADLESS, service("web", WRONG)], ["web:80"]),
    "one for peers": ([service("web", RIGHT, publishNotReadyAddresses=True)], []),
    "one of other pods": ([service("db", RIGHT, selector={"app": "db"})], []),
    "one without a selector": ([service("web", RIGHT, selector=None)], []),
}


def chosen(services: list[dict], **ports: int) -> dict[str, list[str]]:
    offered = service_ports(services, POD, "shop")
    closed = {each.target for each in offered if each.target not in OPEN}
    return {
        name: [f"{each.balancer.address}:{each.balancer.port}" for each in found]
        for name, found in choose(offered, ports, closed).items()
    }


@pytest.mark.parametrize(("services", "wanted"), CASES.values(), ids=CASES)
def test_clients_use_the_service_that_users_would(services: list[dict], wanted: list[str]) -> None:
    assert chosen(services, http=8080).get("http", []) == wanted


def test_a_port_that_no_service_offers_gets_no_other_port() -> None:
    services = [service("web", ("http", 80, 8080), ("https", 443, 8443), METRICS)]

    assert chosen(services, admin=9000, http=8080, metrics=9090) == {
        "http": ["web:80"],
        "metrics": ["web:9090"],
    }
