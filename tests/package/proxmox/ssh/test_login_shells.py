"""Scripts and their arguments reach `sh` unchanged, whichever real login shell root has."""

import random
import shutil
from pathlib import Path

import pytest

import provd
from provd.proxmox.ssh.shell import shell
from support.fake_root import FakeRoot
from support.login_shells import LOGIN_SHELLS

PRINT = r"""printf '%s\0' "$@" """
ODD_WORDS = (
    "",
    "\\",
    "\\\\",
    "\\'",
    "''",
    "a\\\nb",
    "=ls",
    "%self",
    "~",
    "*",
    "{a,b}",
    "$(id)",
    "!!",
    "ä\t#",
)

pytestmark = pytest.mark.parametrize("login_shell", LOGIN_SHELLS)


async def received(root, login_shell, values):
    node = FakeRoot(root)
    node.program("login", f'HOME="$PROVD_ROOT" exec {shutil.which(login_shell)} "$@"')
    node.shell = "login"
    done = await node.run(shell(PRINT, *values))
    return done.stdout.split("\0")[:-1]


async def test_arguments_arrive_unchanged(tmp_path, login_shell):
    chance = random.Random(1)
    mixed = ["".join(chance.choices("'\"\\\n $`=%(){}[]*?~^!#;&|<>aé", k=6)) for _ in range(2000)]
    values = [*ODD_WORDS, *mixed]
    assert await received(tmp_path, login_shell, values) == values


async def test_each_script_arrives_unchanged(tmp_path, login_shell):
    package = Path(provd.__file__).parent
    for file in (*package.rglob("*.sh"), *package.rglob("*.pl")):
        script = file.read_text()
        assert await received(tmp_path, login_shell, [script]) == [script]
