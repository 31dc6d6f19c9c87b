"""Tests of the calls that the `docker` backend reports for nodes that share a network."""

from planc_runtime.backends.docker.netns_client import calls_of_nodes


def test_nodes_on_one_host_share_its_calls_and_call_each_other() -> None:
    found = calls_of_nodes([("web", "db"), ("proxy", "web")], {"sidecar": "web"})
    assert set(found) == {
        *(("web", "db"), ("sidecar", "db"), ("proxy", "web"), ("proxy", "sidecar")),
        *(("web", "sidecar"), ("sidecar", "web")),
    }
