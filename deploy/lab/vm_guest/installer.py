"""The automated installer in a lab machine, with real disks, and the requests and rules of the simulator.

scripts/installer.sh starts it while the links still request their addresses. Its exit status decides what the
machine does next (`paths`). Every step prints a line on the console.
"""

import subprocess
import tomllib
from pathlib import Path

import trio

from deploy.lab.machine.answer_file.answer_rules import InstallOrder
from deploy.lab.machine.errors import AnswerNotFetched, InstallerRefused
from deploy.lab.machine.installer import Installer, leaked_arguments
from deploy.lab.machine.reports import install_report
from deploy.lab.machine.root_directory import make_host_keys
from deploy.lab.machine.ssh.relay import fetch_log, udev_file
from deploy.lab.vm_guest import disk
from deploy.lab.vm_guest.hardware import see
from deploy.lab.vm_guest.lease import NO_LEASE, Obtained, read_leases
from deploy.lab.vm_guest.new_system import write_system
from deploy.lab.vm_guest.paths import ISO, LEASES, POWER_OFF, REBOOT, SYSTEM

LOG = "tmp/auto_installer.log"
LEASE_SECONDS = 10
"""The timeout in the real installer's dhclient.conf."""
ERROR_SECONDS = 30
"""Seconds between an error and the reboot that the answer file requests."""


def say(line: str) -> None:
    """Print one line on the console, without control characters."""
    print("installer:", "".join(char if char.isprintable() else "?" for char in line), flush=True)


async def install() -> int:
    """Install the system. Returns the exit status. Raises `InstallerRefused` where the real installer
    stops."""
    obtained = await _address()
    hardware = see(obtained.lease, obtained.link) if obtained else see(NO_LEASE)
    _publish("run/proxmox-installer/run-env-udev.json", udev_file(hardware))
    url, token, pin = _answer_source(obtained)
    installer = Installer(
        hardware=hardware,
        release=_release(),
        source_ip=hardware.lease.cidr.partition("/")[0],
        say=say,
    )
    say(f"requests the answer file from {url}")
    try:
        order = await installer.fetch_order(url, token=token, pin=pin)
    except AnswerNotFetched as error:
        _publish("tmp/fetch_answer.log", fetch_log(error))
        raise
    say(f"received the answer file for {order.fqdn} on {', '.join(disk.device for disk in order.disks)}")
    first_boot = None if order.first_boot is None else await installer.fetch_first_boot(order.first_boot)
    try:
        _publish(LOG, "INFO: Calling low-level installer\nINFO: progress   2.0 % - create partitions\n")
        machine_id, keys = await _write(order, first_boot)
        _publish(LOG, "INFO: Installation done.\n")
        if order.webhook is not None:
            report = install_report(order, hardware, installer.release, machine_id=machine_id, host_keys=keys)
            await installer.report(order.webhook, report | {"boot-info": _boot_info()})
            say("is installed and has reported it")
    except InstallerRefused as refusal:
        if not order.reboot_on_error:
            raise
        say(f"{refusal}; {order.reboot_mode} in {ERROR_SECONDS} seconds")
        await trio.sleep(ERROR_SECONDS)
    return POWER_OFF if order.reboot_mode == "power-off" else REBOOT


def _publish(name: str, text: str) -> None:
    """Append to a file in the root of the first process, where the real installer has it."""
    path = Path("/proc/1/root", name)
    path.parent.mkdir(parents=True, exist_ok=True)
    with path.open("a") as file:
        file.write(text)


async def _address() -> Obtained | None:
    """The lease for the installation; None after a timeout."""
    with trio.move_on_after(LEASE_SECONDS):
        while not read_leases(LEASES):  # noqa: ASYNC110 - udhcpc is another process
            await trio.sleep(0.1)
    leases = read_leases(LEASES)
    for lease in leases:
        say(f"has {lease.lease.cidr} on {lease.link}")
    if not leases:
        say("got no address from DHCP")
    return leases[0] if leases else None


def _answer_source(obtained: Obtained | None) -> tuple[str, str | None, str | None]:
    """URL, token and certificate fingerprint from the prepared ISO, otherwise a URL from DHCP. DNS is not
    supported."""
    prepared = ISO / "auto-installer-mode.toml"
    if not prepared.exists():
        raise InstallerRefused("no config for fetching the answer file: this ISO is not prepared")
    mode = tomllib.loads(prepared.read_text())
    if mode.get("mode") != "http":
        raise InstallerRefused(f"the lab's installer supports only HTTP, not {mode.get('mode')!r}")
    http = mode.get("http", {})
    if "url" in http:
        return str(http["url"]), http.get("token"), http.get("cert_fingerprint")
    if obtained is not None and obtained.manifest_url:
        return obtained.manifest_url, None, None
    raise InstallerRefused("neither the ISO nor DHCP option 250 has the URL of the answer file")


def _boot_info() -> dict[str, object]:
    """With Secure Boot, Debian's kernel is locked down."""
    if not Path("/sys/firmware/efi").exists():
        return {"mode": "bios"}
    return {"mode": "efi", "secureboot": "[none]" not in Path("/sys/kernel/security/lockdown").read_text()}


def _command_line() -> str:
    return Path("/proc/cmdline").read_text()


def _release() -> str:
    said = dict(line.partition("=")[::2] for line in (ISO / ".cd-info").read_text().splitlines())
    return said["RELEASE"].strip("'")


async def _write(order: InstallOrder, first_boot: bytes | None) -> tuple[str, dict[str, str]]:
    """Erase the disks and install on the first one. Returns machine id and public host keys."""
    first = order.disks[0]
    layout = disk.Layout.of(first.size)
    for listed_disk in order.disks:
        say(f"wipes {listed_disk.device}")
        disk.wipe(Path(listed_disk.device), listed_disk.size)
    disk_id = await disk.partition(Path(first.device), layout, ISO / "lab")
    with disk.mounted(disk.partitions(Path(first.device))[1], "ext4") as target:
        machine_id = write_system(
            target / SYSTEM,
            order,
            leaked=leaked_arguments(_command_line()),
            first_boot=first_boot,
            password_hash=_password_hash(order),
            kernel=ISO / "lab",
            disk_id=disk_id,
        )
        system = target / SYSTEM
        await disk.run("env", f"PROVD_ROOT={system}", "sh", system / "usr/local/bin/update-grub")
        keys = await make_host_keys(system / "etc/ssh", f"root@{order.hostname}")
    say(f"wrote the system to {first.device}")
    return machine_id, keys


def _password_hash(order: InstallOrder) -> str:
    if order.root_password is None:
        return order.root_password_hashed or ""
    hashed = subprocess.run(
        ["openssl", "passwd", "-6", "-stdin"],
        input=order.root_password,
        capture_output=True,
        text=True,
        check=True,
    )
    return hashed.stdout.strip()


def main() -> int:
    try:
        return trio.run(install)
    except InstallerRefused as refusal:
        say(f"Installation aborted - {refusal}")
        return 1
