"""The guard of `external` under another seccomp listener, as on WSL with mirrored networking."""

import os
from concurrent.futures import ThreadPoolExecutor

import pytest

from planc_runtime.backends.external.seccomp_filter import SeccompFilter
from planc_runtime.errors import CannotRun
from planc_runtime.linux.syscalls import seccomp

pytestmark = pytest.mark.system


def test_the_refusal_names_the_other_listener() -> None:
    with ThreadPoolExecutor(1) as thread:
        listener = thread.submit(seccomp.listen, ()).result()
        with pytest.raises(CannotRun) as refusal:
            SeccompFilter(thread)
    os.close(listener)
    assert "already intercepts" in refusal.value.help
