"""Simulated nodes share the packages of the test process, but never those of their own folders."""

from planc_runtime.backends.sim.processes.module_isolation import PrivateState


def test_a_package_of_the_tests_is_hidden_only_from_a_node_that_has_its_own(tmp_path):
    assert "support.shared_modules" not in PrivateState((tmp_path,), {}).shadowed_modules()

    (tmp_path / "support.py").touch()

    assert "support.shared_modules" in PrivateState((tmp_path,), {}).shadowed_modules()
