"""The life of an installation: from a checkout on Debian 12 and 13, and from the package on Debian 13."""

import json
import re
import time
from collections.abc import Callable
from pathlib import Path
from typing import Any

import pytest

from images.iso_maker import make_iso
from provd.doctor.clock import STA_UNSYNC
from provd.doctor.clock import status as kernel_clock
from service.container import CHECKOUT_INSIDE, PYTHON, Container, container, needs_containers
from service.package import PACKAGE_INSIDE, build_package, install_package
from timeouts import TIMEOUT

pytestmark = needs_containers

INSTALL = f"{CHECKOUT_INSIDE}/deploy/install.sh"
CONFIG = f"""
server: {{public_url: "http://192.0.2.1:8080"}}
pxe: {{interface: eth0, subnet: 192.0.2.0/24}}
credentials: {{root_password_hash: "$6$salt${"x" * 86}"}}
"""
MAC = "52:54:00:00:00:01"


@pytest.mark.parametrize("release", ["bookworm", "trixie"])
def test_checkout(release: str) -> None:
    """provd comes back after mistakes, updates and a power failure. Then it is removed without a trace."""
    with container(release) as machine:
        machine.power_on()
        before = traces(machine)
        connect(machine)
        machine.run(INSTALL)
        configuration(machine).write_text(CONFIG)
        machine.run("provd", "check-config")
        import_image(machine)
        machine.run("systemctl", "enable", "--now", "provd")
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
        machine.run(INSTALL, "--remove")
        assert configuration(machine).read_text() == CONFIG
        assert (machine.root / "var/lib/provd/provd.db").exists()
        machine.run(INSTALL, "--purge")
        assert traces(machine) == before


def test_package(tmp_path: Path) -> None:
    """The same with the package, which a Proxmox VE node without internet access installs in a container."""
    package = build_package(tmp_path)
    with container("trixie") as machine:
        machine.power_on()
        # Only the installation from a checkout needs these.
        machine.run("dpkg", "--purge", "python3-venv", f"python{PYTHON['trixie']}-venv")
        before = traces(machine)
        connect(machine)
        assert "https://192.0.2.1:8080/sign-in?token=" in install_package(machine, package, tmp_path)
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
        assert traces(machine) - before == set()

        # A group that has other members outlives the purge. The next installation uses it.
        machine.run("sh", "-c", "groupadd --system provd && usermod --append --groups provd nobody")
        machine.run("sh", "-ec", f". {CHECKOUT_INSIDE}/deploy/setup.sh; create_user; id provd")


def import_image(machine: Container) -> None:
    make_iso(machine.root / "srv/proxmox.iso")
    machine.run("provd", "image", "import", "/srv/proxmox.iso")


def correct_a_mistake(machine: Container) -> None:
    """`systemctl status` shows the mistake until a restart with the correct file."""
    configuration(machine).write_text(CONFIG.replace("pxe:", "pixie:"))
    machine.run("systemctl", "restart", "provd", check=False)
    shown = machine.run("systemctl", "status", "provd", check=False)
    assert re.search(r"Active: failed.*Status: .*provisioning.yaml.*pixie", shown, re.DOTALL), shown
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
    machine.run("provd", "host", "add", MAC, "--type", "compute", "--name", "pve1")
    machine.run("provd", "host", "rebuild", "pve1", "--yes")
    assert is_offered_the_installer(machine)


def fail_power(machine: Container) -> None:
    """The network is late, and the rebuild waits for the operator."""
    machine.cut_power()
    machine.power_on()
    assert "'eth0' not found" in problems(machine)["Network"]
    connect(machine)
    wait_until(lambda: "Network" not in problems(machine))
    assert not is_offered_the_installer(machine)
    [operation] = status(machine)["operations"]
    assert operation["paused"]


def configuration(machine: Container) -> Path:
    return machine.root / "etc/provd/provisioning.yaml"


def connect(machine: Container) -> None:
    """Plug in the network that provd is configured for."""
    machine.run("ip", "link", "add", "eth0", "type", "veth", "peer", "name", "switch0")
    for end in ("eth0", "switch0"):
        machine.run("ip", "link", "set", end, "up")
    machine.run("ip", "address", "add", "192.0.2.1/24", "dev", "eth0")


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


def traces(machine: Container) -> set[str]:
    """All files, users, groups and units, but no files that systemd changes all the time."""
    changing = ("/srv", "/root/.cache", "/tmp", "/var/log", "/var/tmp")
    prune = [word for path in changing for word in ("-path", path, "-prune", "-o")]
    found = machine.run("find", "/", "-xdev", *prune, "!", "-type", "d", "-print")
    found += machine.run("cat", "/etc/passwd", "/etc/group")
    found += machine.run("systemctl", "list-unit-files", "--no-legend")
    return set(found.splitlines())
