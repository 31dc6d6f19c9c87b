import os
import socket
import subprocess
import sys

import pytest

from planc_runtime.errors import CannotRun
from planc_runtime.linux.loopback.address_ranges import AddressRange, _try


def test_two_ranges_never_share_a_prefix() -> None:
    leases = [AddressRange.take() for _ in range(50)]
    assert len({lease.prefix for lease in leases}) == 50
    for lease in leases:
        lease.release()


def test_a_prefix_is_free_again_after_its_release() -> None:
    lease = AddressRange.take()
    assert _try(lease.prefix) is None
    lease.release()
    again = _try(lease.prefix)
    assert again is not None
    again.close()


@pytest.mark.system
def test_a_range_stays_reserved_while_a_child_holds_its_lock() -> None:
    lease = AddressRange.take()
    heir = subprocess.Popen(
        [sys.executable, "-c", "import sys; sys.stdin.read()"],
        stdin=subprocess.PIPE,
        pass_fds=[lease.socket.fileno()],
    )
    lease.release()
    assert _try(lease.prefix) is None
    heir.kill()
    heir.wait()
    again = _try(lease.prefix)
    assert again is not None
    again.close()


def test_addresses_can_be_bound_without_privileges() -> None:
    lease = AddressRange.take()
    first, second = lease.next_address(), lease.next_address()
    assert first != second
    with socket.socket() as one, socket.socket() as two:
        one.bind((first, 2379))
        two.bind((second, 2379))
    lease.release()


def test_a_range_is_limited_to_254_nodes() -> None:
    lease = AddressRange.take()
    assert len({lease.next_address() for _ in range(254)}) == 254
    with pytest.raises(CannotRun, match="254 nodes"):
        lease.next_address()
    lease.release()


def test_a_fork_of_the_holder_does_not_disturb_the_next_range() -> None:
    lease = AddressRange.take()
    assert os.get_inheritable(lease.socket.fileno()) is False
    lease.release()
