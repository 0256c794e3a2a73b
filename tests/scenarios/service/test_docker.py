"""Files get into and out of the container image, whose working directory is read-only."""

import os
import re
import shlex
import sys
from pathlib import Path

import pytest
import trio

from provd.cli.output_file import writing
from support.timeouts import TIMEOUT

pytestmark = pytest.mark.real

CHECKOUT = Path(__file__).parents[3]
DOCKER = f"""
provd() {{ {shlex.quote(sys.executable)} -m provd "$@"; }}
docker() (shift 2; [ "$1" != -T ] || shift; shift; cd /; export PROVD_CONTAINER=1; "$@")
"""


async def test_each_file_leaves_the_container_as_provd_advises(world, tmp_path):
    async def run(line, status=0):
        environ = {"PROVD_CONFIG": str(world.lab.configuration), "PYTHONPATH": str(CHECKOUT)}
        environ["RUNTIME_DIRECTORY"] = str(world.lab.directory / "run")
        line = line if "docker compose" in line else f"docker compose exec provd provd {line}"
        options = {"capture_stdout": True, "capture_stderr": True, "check": False, "cwd": tmp_path}
        with trio.fail_after(TIMEOUT):
            done = await trio.run_process(["sh", "-c", DOCKER + line], env=os.environ | environ, **options)
        assert done.returncode in (status, 3), done.stderr  # 3: there is no place for a copy yet.
        return done.stderr.decode()

    async def follow(message):
        await run(line := re.search("`([^`]*docker compose .*?)`", message)[1])
        assert "exists" in await run(line, status=2), "a second run must not empty the file"

    await world.start()
    host = await world.register(world.machine())
    await run("recovery on > key")
    for command, name in (("backup", "a b.db"), ("recovery download", "copy"), ("export", "hosts")):
        await follow(await run(f"{command} '/proc/{name}'", status=1))
    (tmp_path / "inside").mkdir()
    await follow(await run(f"report --output {tmp_path}/inside/report"))
    assert (tmp_path / "report").read_text().startswith("provd report")
    await run("apply --dry-run - < hosts")
    assert "provd manual docker" in await run("apply hosts", status=2)

    await run(f"host remove {host['hostname']} --yes")
    await run(f"recovery restore --replace --key-file {tmp_path}/key --file - < copy")
    await run(f"host remove {host['hostname']} --yes")
    await world.stop()
    assert "`docker compose up -d`" in await run("host list", status=4)
    await run("restore --yes - < 'a b.db'")
    await world.start()
    assert (await world.host(host))["mac"] == host["mac"]


def test_an_interrupted_download_leaves_the_older_file(tmp_path):
    (file := tmp_path / "provd.db").write_text("older")
    with pytest.raises(KeyboardInterrupt), writing(file, ["backup"]):
        raise KeyboardInterrupt
    assert [path.read_text() for path in tmp_path.iterdir()] == ["older"]


def test_no_message_assumes_that_there_is_a_journal():
    files = [path for path in (CHECKOUT / "provd").rglob("*.py") if "journalctl -u provd" in path.read_text()]
    assert {file.name for file in files if file.parent.name != "setup"} == {"installation.py"}
