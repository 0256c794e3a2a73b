"""deploy/install.sh in a pipe. It installs into a folder, from a repository that has only provd's setup."""

import os
import pty
import subprocess
import sys
from pathlib import Path

import pytest

CHECKOUT = Path(__file__).parents[2]
SCRIPT = (CHECKOUT / "deploy/install.sh").read_text()


@pytest.fixture(scope="module")
def repository(tmp_path_factory):
    directory = tmp_path_factory.mktemp("repository")
    script = """
        cp -R --parents -t "$0" deploy/{install.sh,python.sh,uv.lock,debian} systemd .python-version
        cp -R --parents -t "$0" provd/{__init__.py,setup,system/unpacked.py}
        cd "$0"
        mkdir static
        touch static/page.css README.md
        echo README.md >deploy/debian/manual
        git init --quiet
        git add .
        git -c user.name=test -c user.email=test@localhost commit --quiet --message provd
    """
    environ = {**os.environ, "GIT_CONFIG_GLOBAL": os.devnull}
    subprocess.run(["bash", "-euc", script, directory], cwd=CHECKOUT, env=environ, check=True)
    return directory.as_uri()


def pipe(directory, *arguments, shell=("sh",), script=SCRIPT, cwd=None):
    """Run without a terminal. `directory` gets the folder `root` and all temporary files."""
    return subprocess.run(
        [*shell, "-s", "--", "--root", directory / "root", "--no-deps", *arguments],
        input=script,
        capture_output=True,
        text=True,
        cwd=cwd or directory,
        env={"PATH": f"{directory}:{os.environ['PATH']}", "PYTHON": sys.executable, "TMPDIR": str(directory)},
        start_new_session=True,
    )


@pytest.mark.parametrize("shell", ["sh", "bash"])
def test_installs_upgrades_rolls_back_and_removes(tmp_path, repository, shell):
    for options, version in (((), "1"), ((), "2"), (("--rollback",), "1")):
        done = pipe(tmp_path, repository, *options, shell=[shell])
        assert done.returncode == 0, done.stderr
        assert (tmp_path / "root/opt/provd/current").readlink().name == version
    pipe(tmp_path, "--remove", repository, shell=[shell])
    assert not (tmp_path / "root/opt/provd").exists()
    assert os.listdir(tmp_path) == ["root"]


@pytest.mark.parametrize("cwd", [".", "deploy"])
def test_needs_an_address_even_in_a_checkout(tmp_path, cwd):
    assert "needs the address" in pipe(tmp_path, cwd=CHECKOUT / cwd).stderr
    assert os.listdir(tmp_path) == []


def test_shows_the_help(tmp_path):
    assert "--rollback" in pipe(tmp_path, "--help").stdout


def test_an_incomplete_download_runs_nothing(tmp_path, repository):
    lines = SCRIPT.splitlines(keepends=True)
    printed = {pipe(tmp_path, repository, script="".join(lines[:end])).stdout for end in range(len(lines))}
    assert printed == {""}
    assert os.listdir(tmp_path) == []


def test_a_wrong_address_leaves_nothing(tmp_path, repository):
    assert "Check its address" in pipe(tmp_path, f"{repository}-typo").stderr
    assert os.listdir(tmp_path) == []


def test_refuses_another_repository(tmp_path):
    subprocess.run(["git", "init", "--quiet", tmp_path / "other"], check=True)
    assert "does not contain provd" in pipe(tmp_path, "./other").stderr
    assert os.listdir(tmp_path) == ["other"]


def test_a_python_that_cannot_be_fetched_changes_nothing(tmp_path, repository):
    assert pipe(tmp_path, repository).returncode == 0
    subprocess.run(["git", "clone", "--quiet", repository, tmp_path / "later"], check=True)
    (tmp_path / "later/.python-version").write_text("3.99\n")
    (tmp_path / "uv").write_text('#!/bin/sh\n[ "$1" = --version ] && echo uv 999\n')
    (tmp_path / "uv").chmod(0o755)
    command = [tmp_path / "later/deploy/install.sh", "--root", tmp_path / "root", "--no-deps"]
    environ = {"PATH": f"{tmp_path}:{os.environ['PATH']}"}
    done = subprocess.run(command, env=environ, capture_output=True, text=True)
    assert done.returncode == 1
    assert "Python 3.99 in /usr/local, and set PYTHON" in done.stderr
    assert sorted(os.listdir(tmp_path / "root/opt/provd")) == ["1", "current"]


def test_refuses_a_32_bit_system_first(tmp_path, repository):
    (tmp_path / "getconf").write_text("#!/bin/sh\necho 32\n")
    (tmp_path / "getconf").chmod(0o755)
    assert "needs a 64-bit one" in pipe(tmp_path, repository).stderr
    assert os.listdir(tmp_path) == ["getconf"]


def test_recommends_the_container_on_a_node(tmp_path, repository):
    (tmp_path / "root/etc/pve").mkdir(parents=True)
    assert "deploy/proxmox-container" in pipe(tmp_path, repository).stderr


@pytest.mark.parametrize(("typed", "is_kept"), [(b"\n", True), (b"y\n", False)])
def test_purge_asks_on_the_terminal(tmp_path, repository, typed, is_kept):
    (state := tmp_path / "root/var/lib/provd").mkdir(parents=True)
    keys, terminal = pty.openpty()
    with open(keys, "wb", buffering=0) as keyboard, open(terminal, "rb"):
        keyboard.write(typed)
        # The first terminal that a new session opens becomes its /dev/tty.
        on_terminal = ("sh", "-c", 'exec sh "$@" 3<>"$0"', os.ttyname(terminal))
        done = pipe(tmp_path, "--purge", repository, shell=on_terminal)
    assert done.stderr.count("Continue?") == 1
    assert state.exists() == is_kept
