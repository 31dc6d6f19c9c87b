"""The settings of an image and of a container, as the program in the container sees them."""

import asyncio
import os
import shutil
from dataclasses import replace
from pathlib import Path

import pytest

from planc_runtime.backends.docker.config import DockerConfig
from planc_runtime.backends.docker.storage import bind_copies
from planc_runtime.errors import CannotRun
from planc_runtime.interfaces.container import Container, Mount, Ulimit
from planc_runtime.interfaces.images import ProjectRun
from planc_runtime.linux.netns.network import TESTER
from support.docker import Run, Stage, line_in, script, server_image

pytestmark = pytest.mark.system


def _as_root(text: str, *mounts: Mount) -> Container:
    return Container(server_image(), entrypoint=script(text), mounts=mounts)


def _snapshot(folder: Path) -> dict[Path, object]:
    paths = [folder, *folder.rglob("*")]
    return {path: (path.lstat().st_ctime_ns, path.lstat().st_size) for path in paths}


def test_an_image_keeps_its_settings_and_a_container_overrides_them(
    run: Run, tmp_path: Path
) -> None:
    (tmp_path / "token").write_text("from a file\n")
    checks = {
        "id -u; id -G; pwd": ["1234", "5678 44", "/tmp"],
        "hostname; hostname -f": ["queue", "queue.example.test"],
        "getent hosts legacy | cut -d' ' -f1": ["10.1.2.3"],
        "ulimit -Sn; ulimit -Hn": ["321", "654"],
        "grep -c ' /dev/shm .*size=3072k' /proc/mounts": ["1"],
        "stat -f -c %T /cache; stat -c %a /cache": ["tmpfs", "1733"],
        "touch /tmp/x 2>/dev/null || echo read-only": ["read-only"],
        "cat /proc/sys/net/core/somaxconn /proc/sys/kernel/msgmax": ["777", "9999"],
        "grep CapBnd /proc/self/status | cut -f2": ["0000000000000001"],
        "cat /run/secrets/a /run/secrets/b; stat -c %a /run/secrets/b": [
            "from a file",
            "text",
            "444",
        ],
        "echo $$": ["1"],
    }
    configured = Container(
        server_image(),
        command=script("; ".join(checks)),
        user="1234:5678",
        group_add=("44",),
        working_dir="/tmp",
        hostname="queue",
        domainname="example.test",
        extra_hosts=(("legacy", "10.1.2.3"),),
        ulimits={"nofile": Ulimit(321, 654)},
        shm_size=3 << 20,
        read_only=True,
        sysctls={"net.core.somaxconn": "777", "kernel.msgmax": "9999"},
        cap_drop=("ALL",),
        cap_add=("CHOWN",),
        init=False,
        mounts=(
            Mount("tmpfs", "/cache", mode=0o1733),
            Mount("file", "/run/secrets/a", str(tmp_path / "token")),
            Mount("file", "/run/secrets/b", content="text\n"),
        ),
    )

    async def main(stage: Stage) -> None:
        plain, custom = await stage.containers(
            plain=Container(server_image(), stop_signal="QUIT"), custom=configured
        )
        assert await stage.output(plain) == ["999 /data plain from the image"]
        assert plain.placement.ports == {"tcp": 7101, "80": 80}
        assert await stage.output(custom) == [line for lines in checks.values() for line in lines]

        launch = stage.launches[plain]
        trap = script("trap 'exit 7' QUIT; echo up; while :; do sleep 0.05; done")
        await plain.start(replace(launch, argv=trap))
        await line_in(plain.log.path, "up")
        await plain.stop()
        assert plain.exit_status == 7, "the stop signal reached it"

    run(main)


def test_volumes_are_private_shared_and_durable(run: Run, tmp_path: Path) -> None:
    project = tmp_path / "project"
    (project / "uploads").mkdir(parents=True)
    (project / "reports").mkdir()
    (project / "reports/old").touch()
    (project / "single").write_text("one\n")
    (project / "link").symlink_to("single")
    (tmp_path / "alone").write_text("a\n")
    before = _snapshot(project)
    writer = _as_root(
        "echo x >> /data/n; echo x >> /shared/n; echo two >> /app/link; echo b >> /alone;"
        "echo up > /app/uploads/new; echo m > /missing/m; ls /app/reports; cat /data/n",
        Mount("volume", "/shared", "shared"),
        Mount("bind", "/app", str(project)),
        Mount("volume", "/app/node_modules"),
        Mount("bind", "/alone", str(tmp_path / "alone")),
        Mount("bind", "/missing", str(tmp_path / "missing")),
    )
    reader = _as_root(
        "cat /data/n /up/new /all/project/single /all/alone; touch /up/x 2>/dev/null || echo ro",
        Mount("volume", "/data", "shared"),
        Mount("bind", "/up", str(project / "uploads"), read_only=True),
        Mount("bind", "/all", str(tmp_path), read_only=True),
    )

    async def main(stage: Stage) -> Path:
        outputs = ProjectRun(outputs=(project / "reports",))
        second, first = await stage.containers(outputs, reader=reader, writer=writer)
        assert await stage.output(first) == ["x"]
        assert await stage.output(second) == ["x", "up", "one", "two", "a", "b", "ro"]
        # A new container, as after an upgrade, finds the volumes of the node.
        command = script("cat /data/n /data/seed /missing/m")
        assert await stage.output(first, entrypoint=command) == ["x", "from the image", "m"]
        assert first.container is not None
        return first.container.spec.volumes["/shared"]

    volume = run(main)
    assert _snapshot(project) == before
    assert (tmp_path / "alone").read_text() == "a\n"
    assert not (tmp_path / "missing").exists()
    assert not volume.parent.exists()


@pytest.mark.nightly
@pytest.mark.parametrize("name", ["overlaid", "copied,because of the comma", "flip_bits"])
def test_a_large_tree_is_shared_and_untouched(run: Run, tmp_path: Path, name: str) -> None:
    tree = tmp_path / name
    (tree / "inner").mkdir(parents=True)
    for number in range(bind_copies.MAX_COPIED_FILES + 1):
        (tree / f"f{number}").write_text("old\n")
    before = _snapshot(tree)
    whole, inner = Mount("bind", "/tree", str(tree)), Mount("bind", "/inner", str(tree / "inner"))
    edits = "cd /tree; cat f1; echo new > f1; rm -f f2; chown -R 999 .; echo i > inner/i"

    async def main(stage: Stage) -> None:
        writer, reader = await stage.containers(
            writer=_as_root(edits, whole),
            reader=_as_root("cat /tree/f1 /inner/i; test -e /tree/f2 || echo gone", whole, inner),
        )
        assert await stage.output(writer) == ["old"]
        assert await stage.output(writer) == ["new"]
        assert await stage.output(reader) == ["new", "i", "gone"]
        assert writer.container is not None
        assert ("/tree" not in writer.container.spec.volumes) == (name == "overlaid")

    run(main, faults={name} & {"flip_bits"})
    assert _snapshot(tree) == before


@pytest.mark.nightly
def test_replicas_fill_a_shared_volume_once_and_the_next_world_starts_afresh(
    run: Run, tmp_path: Path
) -> None:
    replica = _as_root("cat /data/seed; touch /data/$(hostname)", Mount("volume", "/data", "v"))

    async def main(stage: Stage) -> None:
        *replicas, last = await stage.containers(**{f"r{n}": replica for n in range(4)})
        assert await stage.output(last, entrypoint=script("ls /data")) == ["seed"]
        outputs = await asyncio.gather(*map(stage.output, replicas))
        assert outputs == [["from the image"]] * 3

    run(main)
    shutil.rmtree(tmp_path / "names")
    run(main)


@pytest.mark.nightly
def test_a_command_for_local_still_finds_its_files_in_an_image(run: Run) -> None:
    async def main(stage: Stage) -> None:
        node = stage.place("n1")
        command = script("echo $(id -u) $PWD $(cat server.conf) > out; echo up")
        await stage.begin(node, command, service="s", files={"server.conf": "setting"})
        await node.wait_exit()
        assert node.files.read("out").decode() == f"{os.getuid()} /data setting\n"

    run(main, DockerConfig(images={"s": server_image()}))


@pytest.mark.nightly
def test_a_terminal_a_cpu_limit_and_the_host_gateway(run: Run) -> None:
    container = replace(
        _as_root("test -t 1 && echo terminal; getent hosts gateway | cut -d' ' -f1"),
        tty=True,
        stdin_open=True,
        cpus=0.5,
        extra_hosts=(("gateway", "host-gateway"),),
    )

    async def main(stage: Stage) -> None:
        (node,) = await stage.containers(n1=container)
        assert await stage.output(node) == ["terminal", stage.world.network.address(TESTER)]
        await stage.output(node, entrypoint=script("true"))
        assert await node.update_cpu_quota() == 50_000, "healing a fault restores the limit"

    run(main)


@pytest.mark.nightly
def test_a_missing_source_is_named(run: Run, tmp_path: Path) -> None:
    absent = str(tmp_path / "absent")
    mounts = {
        "mounted at /a does not exist": Mount("file", "/a", absent),
        "mount at /a does not exist": Mount("bind", "/a", absent, create_source=False),
        "does not have the external volume": Mount("volume", "/a", "planc-absent", external=True),
        "leads out of its volume": Mount("volume", "/a", "v", subpath="../.."),
        "the whole file system": Mount("bind", "/a", "/"),
    }

    async def main(stage: Stage) -> None:
        (node,) = await stage.containers(n1=Container(server_image()))
        for words, mount in mounts.items():
            with pytest.raises(CannotRun, match=words):
                await stage.output(node, mounts=(mount,))

    run(main)
