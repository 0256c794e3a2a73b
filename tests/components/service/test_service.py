"""The life of an installation: from a checkout on Debian 12 and 13, and from the package on Debian 13."""

import json
import re
import shutil
import subprocess
import time
from collections.abc import Callable
from pathlib import Path
from typing import Any

import pytest
import yaml

from components.service.container import (
    CHECKOUT,
    CHECKOUT_INSIDE,
    LINK,
    Container,
    container,
    needs_containers,
)
from components.service.package import PACKAGE_INSIDE, proxmox_container
from package.baremetal.images.iso_maker import make_iso
from provd.admin.doctor.clock import STA_UNSYNC
from provd.admin.doctor.clock import status as kernel_clock
from support.tiers import needs
from support.timeouts import TIMEOUT

pytestmark = needs_containers

INSTALL = f"{CHECKOUT_INSIDE}/deploy/install.sh"
CONFIG = f"""
server: {{public_url: "http://192.0.2.1:8080"}}
pxe: {{interface: eth0, subnet: 192.0.2.0/24}}
credentials: {{root_password_hash: "$6$salt${"x" * 86}"}}
"""
SERVER_TYPES = """
server_types:
  compute: {display_name: Compute, boot_disk: /dev/sda, hostname_prefix: pve}
"""
MAC = "52:54:00:00:00:01"


@pytest.mark.parametrize("release", ["bookworm", "trixie"])
def test_checkout(release: str, tmp_path: Path, compiled: Path) -> None:
    """provd comes back after mistakes, updates and a power failure. Then it is removed without a trace."""
    with container(release, compiled) as machine:
        machine.power_on()
        before = machine.traces()
        machine.connect()
        if release == "trixie":
            assert LINK in machine.run(INSTALL)
        else:
            assert LINK in proxmox_container(machine, tmp_path, "--id", "100")
            shell_of_pct_enter = ("env", "PATH=/usr/bin", "HOME=/root", "bash", "-ic")
            assert "provd " in machine.run(*shell_of_pct_enter, "provd --version")
        starts_without_answering_dhcp(machine)
        machine.run("systemctl", "stop", "provd")
        configure(machine)
        machine.run("provd", "check-config")
        import_image(machine)
        machine.run("systemctl", "start", "provd")
        wait_until(
            lambda: re.search(r"sign in at http\S+/sign-in\?token=", machine.run("journalctl", "-u", "provd"))
        )
        correct_a_mistake(machine)
        run_doctor(machine)
        start_rebuild(machine)
        for arguments, version in (((), "2"), (("--rollback",), "1")):
            machine.run(INSTALL, *arguments)
            assert machine.run("readlink", "/opt/provd/current").strip() == version
            assert is_offered_the_installer(machine)
        fail_power(machine)
        machine.run("systemctl", "disable", "--now", "provd")
        assert "provd is up to date" in proxmox_container(machine, tmp_path, "--update", "100")
        for question, answer in (("is-active", "inactive"), ("is-enabled", "disabled")):
            assert machine.run("systemctl", question, "provd", check=False).strip() == answer
        machine.run(INSTALL, "--remove")
        assert configuration(machine).read_text() == CONFIG
        assert (machine.root / "var/lib/provd/provd.db").exists()
        machine.run(INSTALL, "--purge")
        assert machine.traces() == before


def test_package(tmp_path: Path, compiled: Path, debian_package: Path) -> None:
    """The same with the package, which a Proxmox VE node without internet access installs in a container."""
    with container("trixie", compiled) as machine:
        machine.power_on()
        machine.run("sh", "-ec", "rm /usr/bin/python3* /etc/apt/sources.list")  # The package needs neither.
        before = machine.traces()
        machine.connect()
        assert LINK in proxmox_container(machine, tmp_path, "--id", "100", str(debian_package))
        starts_without_answering_dhcp(machine)
        configure(machine)
        assert "Image" in problems(machine)
        import_image(machine)
        correct_a_mistake(machine)
        run_doctor(machine)
        start_rebuild(machine)
        machine.run("dpkg", "--install", PACKAGE_INSIDE)
        assert configuration(machine).read_text() == CONFIG
        assert is_offered_the_installer(machine)
        fail_power(machine)
        machine.run("dpkg", "--purge", "provd")
        assert machine.traces() - before == set()

        # A group that has other members outlives the purge. The next installation uses it.
        machine.run("sh", "-c", "groupadd --system provd && usermod --append --groups provd nobody")
        shutil.copy(debian_package, machine.root / "srv/provd.deb")
        assert LINK in machine.run("dpkg", "--install", "/srv/provd.deb")


@needs("lintian")
def test_package_passes_the_lintian_command_of_the_workflow(tmp_path: Path, debian_package: Path) -> None:
    steps = yaml.safe_load((CHECKOUT / ".github/workflows/provd.yaml").read_text())["jobs"]["package"][
        "steps"
    ]
    [command] = (step["run"] for step in steps if step.get("run", "").startswith("lintian "))
    (tmp_path / "dist").symlink_to(debian_package.parent)
    done = subprocess.run(["sh", "-c", command], cwd=tmp_path, capture_output=True, text=True, check=False)
    assert done.returncode == 0, done.stdout + done.stderr


def starts_without_answering_dhcp(machine: Container) -> None:
    assert list(configuration(machine).parent.iterdir()) == []
    assert machine.run("systemctl", "is-enabled", "provd").strip() == "enabled"
    assert machine.run("ss", "--udp", "--listening", "--no-header") == ""


def configure(machine: Container) -> None:
    """With files, as in release 0.4."""
    configuration(machine).write_text(CONFIG)
    configuration(machine).with_name("server-types.yaml").write_text(SERVER_TYPES)


def import_image(machine: Container) -> None:
    make_iso(machine.root / "srv/proxmox.iso")
    machine.run("provd", "image", "import", "/srv/proxmox.iso")


def correct_a_mistake(machine: Container) -> None:
    """The status shows each mistake until a restart with the correct file."""
    configuration(machine).write_text(CONFIG.replace("pxe:", "pixie:"))
    machine.run("systemctl", "restart", "provd", check=False)
    shown = machine.run("systemctl", "status", "provd", check=False)
    assert re.search(r"Active: failed.*Status: .*provisioning.yaml.*pixie", shown, re.DOTALL), shown
    assert "pixie" in machine.run("provd", "status", check=False)

    files = "cluster_token_file: token, cluster_password_file: password, root_password_hash"
    configuration(machine).write_text(CONFIG.replace("root_password_hash", files))
    machine.run("sh", "-ec", "cd /etc/provd; touch token password; chmod 644 token; chmod 600 password")
    machine.run("systemctl", "restart", "provd", check=False)
    shown = machine.run("provd", "status", check=False)
    assert "run chown provd /etc/provd/token && chmod 600 /etc/provd/token" in shown
    assert "run chown provd /etc/provd/password" in shown

    configuration(machine).write_text(CONFIG.replace("192.0.2.1:", "192.0.2.99:"))
    machine.run("systemctl", "restart", "provd")
    wait_until(lambda: '"blocked"' in machine.download("http://localhost:8080/healthz"))
    assert "the link may not work. http://192.0.2.99:8080" in machine.run("provd", "sign-in")

    configuration(machine).write_text(CONFIG)
    machine.run("systemctl", "restart", "provd")
    assert problems(machine).keys() == {"Machines"}
    if kernel_clock() & STA_UNSYNC:
        wait_until(lambda: "Clock" in {check["name"] for check in status(machine)["problems"]})


def run_doctor(machine: Container) -> None:
    """The unit's restrictions stop none of the checks, and do not hide the ARP table."""
    checks = json.loads(machine.run("sh", "-c", "provd doctor --output json 2>/dev/null", check=False))[
        "checks"
    ]
    assert "Traceback" not in machine.run("journalctl", "-u", "provd"), checks
    ports = [check["message"] for check in checks if check["name"] == "ports"]
    assert ports, checks
    assert all(message.startswith("provd listens on") for message in ports), ports
    pid = machine.run("systemctl", "show", "--property=MainPID", "--value", "provd").strip()
    assert "HW address" in machine.run("cat", f"/proc/{pid}/root/proc/{pid}/net/arp")


def start_rebuild(machine: Container) -> None:
    machine.run("provd", "host", "register", MAC, "--type", "compute", "--name", "pve1")
    machine.run("provd", "host", "rebuild", "pve1", "--disk", "S6B0NX000101", "--yes")
    assert is_offered_the_installer(machine)


def fail_power(machine: Container) -> None:
    """The network is late, and the rebuild waits for the operator."""
    machine.cut_power()
    machine.power_on()
    assert "'eth0' not found" in problems(machine)["Network"]
    machine.connect()
    wait_until(lambda: not problems(machine).keys() & {"Network", "Public URL"})
    assert not is_offered_the_installer(machine)
    [operation] = status(machine)["operations"]
    assert operation["paused"]


def configuration(machine: Container) -> Path:
    return machine.root / "etc/provd/provisioning.yaml"


def is_offered_the_installer(machine: Container) -> bool:
    return "proxmox-start-auto-installer" in machine.download(f"http://192.0.2.1:8080/ipxe/{MAC}")


def status(machine: Container) -> Any:
    socket = f"/proc/{machine.leader}/root/run/provd/provd.sock"
    return json.loads(machine.download("http://localhost/api/status", "--unix-socket", socket))


def problems(machine: Container) -> dict[str, str]:
    """Without the clock: whether NTP synchronizes it depends on this computer."""
    return {
        check["name"]: check["message"] for check in status(machine)["problems"] if check["name"] != "Clock"
    }


def wait_until(condition: Callable[[], object]) -> None:
    deadline = time.monotonic() + TIMEOUT
    while not condition():
        assert time.monotonic() < deadline
        time.sleep(0.2)
