"""Valid and invalid settings in the `docker` section of planc.yaml."""

from pathlib import Path

import pytest

from planc_runtime.backends.docker import config
from planc_runtime.backends.docker.config import DockerConfig
from planc_runtime.errors import CannotRun


def _read(folder: Path, text: str) -> DockerConfig:
    (folder / "planc.yaml").write_text(text)
    inside = folder / "plans" / "deep"
    inside.mkdir(parents=True)
    return config.read(inside)


def test_the_default_is_the_files_of_the_host(tmp_path: Path) -> None:
    assert _read(tmp_path, "plans: plans\n").image_of("etcd") is None


def test_an_image_is_for_all_services_or_for_one(tmp_path: Path) -> None:
    text = "backends: {docker: {image: 'debian:12', images: {etcd: 'etcd:3.5'}}}"
    found = _read(tmp_path, text)
    assert found.image_of("etcd") == "etcd:3.5"
    assert found.image_of("kv") == "debian:12"


@pytest.mark.parametrize(
    ("text", "message"),
    [
        ("backends: {docker: {imgae: x}}", "`imgae` is not a setting"),
        ("backends: {docker: {image: 7}}", "`image` must be the name of an image"),
        ("backends: {docker: {images: [x]}}", "`images` must map service names"),
        ("backends: {docker: {images: {etcd: 7}}}", "`images` must map service names"),
        ("backends: {docker: [x]}", "`docker` must be a mapping"),
        ("backends: [docker", "cannot be read"),
        ("- docker", "cannot be read"),
    ],
)
def test_an_invalid_setting_is_reported(tmp_path: Path, text: str, message: str) -> None:
    with pytest.raises(CannotRun, match=message):
        _read(tmp_path, text)
