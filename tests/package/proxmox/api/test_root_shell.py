"""The web shell of a node, with each real login shell in its terminal."""

import shutil

import pytest

from components.contract import backends
from deploy.lab.cluster.api import web_shell
from provd.proxmox.api.root_shell import read_as_root, run_as_root
from provd.proxmox.ssh.shell import shell
from support.login_shells import LOGIN_SHELLS


@pytest.mark.parametrize("login_shell", LOGIN_SHELLS)
async def test_commands_arrive_unchanged_and_stay_out_of_the_history(tmp_path, monkeypatch, login_shell):
    monkeypatch.setattr(web_shell, "LOGIN_SHELL", ("setsid", "-cw", shutil.which(login_shell), "-i"))
    value = "a\tb \\\\ \\' !! =ls (ä"
    text = "".join(f"{number}\n" for number in range(20_000))
    async with backends.simulated(tmp_path, "pve92") as pve:
        await pve.api.status()
        short = await run_as_root(pve.api, shell('printf "%s\\n" "$1"\nexit 3', value))
        long = await read_as_root(pve.api, f"printf %s '{text}'")
    assert short.stdout == value
    assert short.exit_status == 3
    assert long.stdout == text
    assert [file for file in tmp_path.rglob("*sh_history") if "provd" in file.read_text()] == []
