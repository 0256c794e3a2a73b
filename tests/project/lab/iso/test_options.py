"""The options of `deploy/try --iso`, and what it checks before it starts."""

import os
import socket
import subprocess
import sys
from pathlib import Path
from types import SimpleNamespace

import pytest
import yaml
from attrs import evolve

from deploy.lab.vm_lab.iso import requirements
from deploy.lab.vm_lab.iso.errors import EXPECTED, Failed, cause_of
from deploy.lab.vm_lab.iso.lab import write_configuration
from deploy.lab.vm_lab.iso.machine import GIB
from deploy.lab.vm_lab.iso.options import BootMode, Options, Release, Url, parse_options
from deploy.lab.vm_lab.iso.state import Progress, TrialState
from provd.config.provisioning import load_config
from support.timeouts import TIMEOUT

CHECKOUT = Path(__file__).parents[4]
CHECKSUM = "AB" * 32


@pytest.mark.parametrize(
    ("text", "source"),
    [
        ("9", Release("9")),
        ("8.4", Release("8.4")),
        ("9.2-1", Release("9.2-1")),
        ("https://mirror.example/proxmox-ve_9.2-1.iso", Url("https://mirror.example/proxmox-ve_9.2-1.iso")),
    ],
)
def test_a_release_or_a_url_is_downloaded(tmp_path, text, source):
    assert parse_options(["--iso", text], {}, tmp_path) == Options(source=source, port=8080)


def test_paths_begin_where_the_command_was_typed(tmp_path):
    (tmp_path / "my, 9.iso").touch()
    arguments = ["--once", "--iso=my, 9.iso", "--rebuild", "--boot-mode", "original", "--evidence", "logs"]
    options = parse_options([*arguments, "--sha256", CHECKSUM], {"PROVD_STATE_DIR": "kept"}, tmp_path)
    assert options == Options(
        source=tmp_path / "my, 9.iso",
        sha256=CHECKSUM.lower(),
        rebuild=True,
        boot_mode=BootMode.ORIGINAL,
        once=True,
        evidence=tmp_path / "logs",
        state=tmp_path / "kept",
        port=0,
    )


@pytest.mark.parametrize(
    ("arguments", "message"),
    [
        ("--iso", "expected one argument"),
        ("--iso missing.iso", "missing.iso is no file"),
        ("--iso .", "is no file"),
        ("--iso 9 --vm", "unrecognized arguments: --vm"),
        ("--iso 9 --rebuil", "unrecognized arguments"),
        ("--iso 9 --boot-mode plain", "choose from"),
        (f"--iso 9 --sha256 {CHECKSUM}", "--sha256 is for a file or a URL"),
        ("--iso http://127.0.0.1/a.iso --sha256 abc", "64 hexadecimal digits"),
        ("--iso http://127.0.0.1/a.iso --mirror http://127.0.0.1", "--mirror is for a release"),
        ("--iso 9 --mirror /srv/iso", "--mirror takes the http or https URL"),
    ],
)
def test_a_mistake_is_named(tmp_path, capsys, arguments, message):
    with pytest.raises(SystemExit) as raised:
        parse_options(arguments.split(), {}, tmp_path)
    assert raised.value.code == 2
    assert message in capsys.readouterr().err


def test_the_script_passes_on_its_options_and_directory(tmp_path):
    done = subprocess.run(
        [CHECKOUT / "deploy/try", "--once", "--iso", "missing.iso"],
        cwd=tmp_path,
        env=os.environ | {"PROVD_VENV": sys.prefix, "PWD": str(tmp_path)},
        capture_output=True,
        text=True,
        timeout=TIMEOUT,
    )
    assert done.returncode == 2
    assert f"{tmp_path}/missing.iso is no file" in done.stderr


@pytest.mark.parametrize("mirror", ["", "http://127.0.0.1:9/iso"])
def test_the_workflow_tries_both_releases_each_week_and_blocks_nothing(tmp_path, mirror):
    workflow = yaml.safe_load((CHECKOUT / ".github/workflows/provd.yaml").read_text())
    job = workflow["jobs"]["iso"]
    assert "'schedule'" in job["if"]
    assert "'workflow_dispatch'" in job["if"]
    assert not any("iso" in other.get("needs", ()) for other in workflow["jobs"].values())
    *_, trial, upload = job["steps"]
    for release in ("9", "8"):
        assert release in job["strategy"]["matrix"]["release"]
        line = trial["run"].replace("${{ matrix.release }}", release).replace("deploy/try", "echo")
        arguments = subprocess.check_output(
            ["/bin/sh", "-c", line], env={"MIRROR": mirror}, text=True
        ).split()
        evidence = tmp_path / upload["with"]["path"]
        expected = Options(source=Release(release), rebuild=True, once=True, evidence=evidence)
        expected = evolve(expected, mirror=mirror) if mirror else expected
        assert parse_options(arguments, {}, tmp_path) == expected
    assert upload["if"].startswith("always()")


@pytest.mark.parametrize("has_kvm", [True, False])
def test_only_emulation_gets_longer_deadlines(tmp_path, has_kvm):
    state = TrialState(directory=tmp_path, is_kept=False, progress=Progress(iso=""))
    lab = SimpleNamespace(loader_dir=tmp_path, machines=[SimpleNamespace(pool_serial="POOL")])
    write_configuration(state, Options(source=Release("9")), lab, has_kvm=has_kvm)
    config = load_config(tmp_path / "provisioning.yaml", {})
    assert (config.deadlines == type(config.deadlines)()) == has_kvm


def test_needs_root(monkeypatch):
    monkeypatch.setattr(os, "geteuid", lambda: 1000)
    with pytest.raises(Failed, match="Put sudo before the command"):
        requirements.check_computer(Options(source=Release("9")))


def test_names_a_port_in_use():
    with socket.create_server(("127.0.0.1", 0)) as server, pytest.raises(Failed, match="sudo PROVD_PORT="):
        requirements.check_port(server.getsockname()[1])


def test_names_an_unusable_directory_for_the_evidence(tmp_path):
    requirements.check_evidence(tmp_path / "new/evidence")
    (tmp_path / "file").touch()
    with pytest.raises(Failed, match="Name another one with --evidence"):
        requirements.check_evidence(tmp_path / "file/evidence")


def test_a_refused_command_is_one_line_with_its_own_message():
    error = subprocess.CalledProcessError(1, ["ip", "netns", "add", "lan"], "", "Operation not permitted\n")
    assert isinstance(error, EXPECTED)
    assert cause_of(ExceptionGroup("", [error])) == "`ip netns add lan` has failed: Operation not permitted"


def test_fits_a_computer_with_16_gb():
    requirements.check_memory(f"MemTotal: {16 * 10**9 // 1024} kB\nMemAvailable:   {13 << 20} kB\n")
    with pytest.raises(Failed, match=r"need 12 GiB of memory, and 11\.9 GiB are available"):
        requirements.check_memory(f"MemAvailable:   {(12 << 20) - 1} kB\n")
    with pytest.raises(Failed, match="Cannot read"):
        requirements.check_memory("MemTotal: 99999999 kB\n")


def test_refuses_a_full_disk_and_one_in_memory(tmp_path, monkeypatch):
    directory = tmp_path / "new" / "state"
    monkeypatch.setattr(requirements, "_file_system", lambda path: "xfs")
    monkeypatch.setattr(os, "statvfs", lambda path: SimpleNamespace(f_bavail=16, f_frsize=GIB))
    requirements.check_space(directory, is_kept=False)
    with pytest.raises(Failed, match=r"need 20\.0 GiB in .*, and 16\.0 GiB are free.*PROVD_STATE_DIR"):
        requirements.check_space(directory, is_kept=True)
    monkeypatch.setattr(requirements, "_file_system", lambda path: "tmpfs")
    with pytest.raises(Failed, match="is in memory"):
        requirements.check_space(directory, is_kept=False)
