"""A kept handle gives the descriptors of the present caller, and of no earlier one."""

import os
import subprocess
from contextlib import closing

import pytest

from planc_runtime.linux.syscalls.caller_sockets import Duplicator, duplicate_descriptor
from planc_runtime.linux.syscalls.seccomp import Call

pytestmark = pytest.mark.process


def call(process, descriptor=0):
    return Call(0, process.pid, 0, (descriptor,))


def test_each_caller_gives_its_own_file():
    with (
        subprocess.Popen(["cat"], stdin=subprocess.PIPE) as first,
        subprocess.Popen(["cat"], stdin=subprocess.PIPE) as second,
        closing(Duplicator()) as duplicator,
    ):
        if (probe := duplicate_descriptor(call(first))) is None:
            pytest.skip("this host does not share descriptors")
        os.close(probe)
        for process in (first, first, second, first):
            with open(duplicator.duplicate(call(process)), "rb") as pipe:
                assert os.path.sameopenfile(pipe.fileno(), process.stdin.fileno())
        assert duplicator.duplicate(call(first, 999)) is None

        first.communicate()
        with pytest.raises((PermissionError, FileNotFoundError)):
            duplicator.duplicate(call(first))
