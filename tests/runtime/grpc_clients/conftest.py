import shutil

import pytest

from support.grpc_servers import build_go_server


@pytest.fixture(scope="session")
def go_program(tmp_path_factory: pytest.TempPathFactory) -> list[str]:
    if shutil.which("go") is None:
        pytest.skip("the server needs Go")
    return build_go_server(tmp_path_factory.mktemp("go-server"))
