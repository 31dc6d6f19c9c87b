"""Builder of the test cluster's images from this host's programs: `images.py DIRECTORY`."""

import shutil
import sys
import sysconfig
from pathlib import Path

from support.base_image import PATH, save_image


def main(directory: Path) -> None:
    directory.mkdir(parents=True, exist_ok=True)
    etcd_directory = Path(str(shutil.which("etcd"))).parent
    save_image(
        directory / "pause.tar",
        "planc.invalid/pause:1",
        ["tini"],
        config={"Entrypoint": ["tini", "--", "sleep", "infinity"]},
    )
    save_image(
        directory / "etcd.tar",
        "planc.invalid/etcd:1",
        [str(etcd_directory / "etcd"), str(etcd_directory / "etcdctl"), "tar"],
        config={"Entrypoint": ["etcd"], "Env": [f"PATH={etcd_directory}:{PATH}"]},
    )
    save_image(
        directory / "python.tar",
        "planc.invalid/python:1",
        ["tar", "tini"],
        paths=[sys.executable, sysconfig.get_path("stdlib")],
        files={"/usr/local/sbin/python3": f'#!/bin/sh\nexec {sys.executable} "$@"\n'},
        config={"Cmd": ["python3"]},
    )


if __name__ == "__main__":
    main(Path(sys.argv[1]))
