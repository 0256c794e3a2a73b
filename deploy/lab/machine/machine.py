"""Simulates a bare-metal machine from power-on.

`run_until_off`: the firmware boots from the network, which starts the installer or the local disk. The
installer erases the disk and reboots. The installed system runs until it is rebooted or powered off.
"""

import json
import shutil
from collections.abc import Awaitable, Callable, Mapping
from enum import StrEnum
from functools import partial
from ipaddress import ip_address
from pathlib import Path
from subprocess import DEVNULL
from tempfile import TemporaryDirectory
from uuid import NAMESPACE_OID, uuid5

import trio
from attrs import define, evolve, field

from deploy.lab.cluster import versions
from deploy.lab.cluster.api.https_server import serve_api
from deploy.lab.cluster.cluster import Cluster
from deploy.lab.cluster.commands import volumes
from deploy.lab.cluster.commands.systemctl import BOOTING
from deploy.lab.cluster.node import shadow, switch
from deploy.lab.cluster.node.machine import CLUSTER_ID, install_pve_tools
from deploy.lab.cluster.node.machine import Machine as PveRoot
from deploy.lab.cluster.node.ssh_keys import make_host_keys
from deploy.lab.machine import signatures
from deploy.lab.machine.answer_file.answer_rules import InstallOrder, check_document
from deploy.lab.machine.boot.firmware import DISK, BootOrder, BootServer, network_boot
from deploy.lab.machine.boot.ipxe import Boots, Image
from deploy.lab.machine.errors import AnswerNotFetched, InstallerRefused
from deploy.lab.machine.faults import Faults
from deploy.lab.machine.follow import follow_settings
from deploy.lab.machine.hardware import Disk, Hardware, Nic, hostile, in_boot, nuc
from deploy.lab.machine.installed_system import InstalledSystem
from deploy.lab.machine.installer import Installer, find_iso, find_token, has_file, leaked_arguments
from deploy.lab.machine.kernel_view import write_kernel_view, write_root_view
from deploy.lab.machine.live_system import LiveSystem, Refused, find_settings
from deploy.lab.machine.old_systems import OldSystems
from deploy.lab.machine.programs import install_programs
from deploy.lab.machine.reports import install_report
from deploy.lab.machine.root_directory import build_root
from deploy.lab.machine.ssh import sshd
from deploy.lab.machine.ssh.relay import Relay
from deploy.lab.machine.volumes import create_volumes, show_partition, system_partition
from deploy.lab.runtime import SshServer, caused_by, observer_of


class Phase(StrEnum):
    """What the machine's screen would show."""

    OFF = "off"
    FIRMWARE = "firmware"
    INSTALLER = "installer"
    INSTALLER_SHELL = "installer_shell"
    """Stopped with a message and a root shell. Only a person or the power switch can continue."""
    HANGING = "hanging"
    LIVE_SYSTEM = "live_system"
    BOOTING_DISK = "booting_disk"
    INSTALLED_SYSTEM = "installed_system"
    """sshd listens. The start-up of Proxmox VE and the first-boot script are running."""
    IDLE = "idle"
    """The installed system has completed its start."""


async def _at_once() -> None:
    await trio.lowlevel.checkpoint()


@define(kw_only=True, eq=False)
class Machine:
    """A machine that boots from the NIC `mac`.

    `directory` has its disk (`root/`) and the number of installations (`disks/`). `pace` is the duration of
    each visible step in seconds. `before_pveproxy` runs after the start of sshd, before authorized_keys
    becomes a link into /etc/pve.
    """

    mac: str
    ip: str
    ssh_port: int
    directory: Path
    public_url: str
    cluster_dir: Path
    stock_ssh_port: int = 0
    """It stands for 22: a system from a network boot listens only there at first. 0: `ssh_port`."""
    release: str = "9.2"
    packages: Mapping[str, str] = versions.IMAGE
    """Those of a new installation."""
    on_install: Callable[[Path], None] | None = None
    """It gets the root directory of each new system."""
    disks: tuple[Disk, ...] | None = None
    nics: tuple[Nic, ...] | None = None
    hardware: Hardware | None = None
    faults: Faults = field(factory=Faults)
    pace: float = 0
    on_event: Callable[[str], None] | None = None
    before_pveproxy: Callable[[], Awaitable[None]] = _at_once
    boot_server: BootServer | None = None
    """None: each PXE boot gets a loader."""
    needs_loader: bool = False
    """Whether it gets iPXE from `boot_server`. Otherwise its ROM has iPXE, unless its loader is to hang."""

    phase: Phase = field(init=False, default=Phase.OFF)
    boots: int = field(init=False, default=0)
    """The number of boots."""
    console: list[str] = field(init=False, factory=list)
    ssh_server: SshServer | None = field(init=False, default=None)
    shell_reason: str | None = field(init=False, default=None)
    _entered: dict[Phase, trio.Event] = field(init=False, factory=dict)
    _power: trio.CancelScope | None = field(init=False, default=None)

    def __attrs_post_init__(self) -> None:
        if not ip_address(self.ip).is_loopback:
            raise ValueError("a simulated machine needs a loopback address")
        self.mac = self.mac.lower().replace("-", ":")
        self.directory = self.directory.resolve()
        self.directory.mkdir(parents=True, exist_ok=True)
        self.boot_order.set_up(self.mac)
        basis = self.hardware or nuc(self.mac, self.ip)
        self.hardware = evolve(basis, disks=self.disks or basis.disks, nics=self.nics or basis.nics)

    # --- its state ------------------------------------------------------------------------------------

    @property
    def serial(self) -> str:
        """The serial number on the label of the mainboard."""
        return self._hardware().baseboard["serial"]

    @property
    def root(self) -> Path:
        """The root directory of the installed system."""
        return self.directory / "root"

    @property
    def boot_order(self) -> BootOrder:
        return BootOrder(self.directory / "efivars")

    @property
    def has_system(self) -> bool:
        return self._bootable.exists()

    def wipes(self, disk: str | None = None) -> int:
        """How often this disk was erased, or all disks together."""
        counters = (self.directory / "disks").glob(f"{disk or '*'}.wipes")
        return sum(int(counter.read_text()) for counter in counters)

    @property
    def _bootable(self) -> Path:
        """Represents the boot loader: exists if a system is installed, with its next boot's settings."""
        return self.directory / "system.json"

    @property
    def _old_systems(self) -> OldSystems:
        return OldSystems(self.directory / "disks")

    async def wait_phase(self, phase: Phase) -> None:
        """Wait until the machine is in `phase`, or was in it since this call."""
        if self.phase is not phase:
            await self._entered.setdefault(phase, trio.Event()).wait()

    def replace_disk(self, slot: str, *, serial: str) -> None:
        """Put a blank disk of the same model into a machine that is off."""
        assert self.hardware is not None
        [old] = (disk for disk in self.hardware.disks if disk.slot == slot)
        self._lose_volumes(old)
        if self.holds_system(old):
            self._remove_system()
        shutil.rmtree(self.directory / "disks" / slot, ignore_errors=True)
        disks = (
            evolve(disk, serial=serial, wwn=None) if disk is old else disk for disk in self.hardware.disks
        )
        self.hardware = evolve(self.hardware, disks=tuple(disks))

    # --- the power switch ------------------------------------------------------------------------

    def power_off(self) -> None:
        """Cut the power. `run_until_off` ends, with all processes of the machine."""
        if self._power is not None:
            self._power.cancel(reason="power off")

    async def run_until_off(self) -> None:
        """Power on the machine and run it until it is off. Cancelling is the same as `power_off`."""
        if self._power is not None:
            raise RuntimeError("the machine is on already")
        if self.faults.never_powers_on:
            self._say("does not power on")
            return
        sshd.end_leftover(self.root)
        with trio.CancelScope() as self._power:
            try:
                while await self._boot():
                    self._say("reboots")
            finally:
                self._power = None
                self.ssh_server = None
                self._enter(Phase.OFF, "is off")

    async def _boot(self) -> bool:
        """One boot, starting with the firmware. Returns True to reboot, and False if the machine powered
        itself off."""
        self.boots += 1
        self._enter(Phase.FIRMWARE, "starts")
        await self._moment(1)
        if (self.boot_order.take_next() == DISK or self.faults.ignores_boot_entry) and self.has_system:
            return await self._run_installed()
        self._say("starts a network boot")
        if not await self._start_ipxe():
            self._say("gets no answer from DHCP")
            return self.has_system and await self._run_installed()
        boots = await network_boot(self.public_url, self.mac, self._hardware(), self.ip, self._say)
        settings = find_settings(boots) if boots is not None else None
        if boots is not None and settings is not None and "task" in settings:
            if (image := await self._run_live_system(settings)) is None:
                return settings["task"] != "wipe"
            boots = evolve(boots, initrds=(*boots.initrds, image))
        if boots is not None:
            relay = Relay(settings, self.ip)
            try:
                return await self._install(boots, relay)
            except InstallerRefused as refusal:
                await relay.log_failure(refusal)
                self.shell_reason = str(refusal)
                self._enter(Phase.INSTALLER_SHELL, f"Installation aborted - {refusal}")
                await relay.wait_for_reboot(refusal)
                return True
        if not self.has_system:
            self._say("no bootable device")
            return False
        return await self._run_installed()

    async def _start_ipxe(self) -> bool:
        """Return whether iPXE runs. Otherwise the firmware goes on to the disk."""
        port = switch.port_of(self.directory)
        if self.faults.no_boot_offer or (port is not None and not port.boots):
            return False
        server = self.boot_server if self.needs_loader or self.faults.hangs_in == "loader" else None
        if server is not None and not await server.download_loader(self.mac):
            return False
        await self._hang_in("loader")
        if server is not None:
            await server.announce_ipxe(self.mac)
        return True

    async def _run_live_system(self, settings: Mapping[str, str]) -> Image | None:
        """Returns the ISO of the installer that follows."""
        self._enter(Phase.LIVE_SYSTEM, "boots the live system")
        await self._hang_in("live_system")
        if self.faults.no_live_driver:
            self._say(f"got no address from DHCP on the card {self.mac}")
            return None
        system = LiveSystem(
            settings=settings,
            network_entries=self.boot_order.network_entries,
            hardware=self._hardware(),
            release=self.release,
            source_ip=self.ip,
            faults=self.faults,
            say=self._say,
            erase=self._wipe,
            volumes=self._volumes,
            root_pool=lambda disk: self._old_systems.labels(disk.slot),
            moment=self._moment,
        )
        try:
            if settings["task"] == "wipe":
                await system.run_wipe()
                return None
            if settings["task"] == "inspect":
                await system.run_inspection()
                self.boot_order.choose_network_once()
                return None
            if settings["task"] != "test" or await system.run_test(await system.inspect(read_only=True)):
                await system.inspect()
                return await system.download_iso()
        except Refused:
            self._say("provd refused this machine")
        return None

    def holds_system(self, disk: Disk) -> bool:
        return self.has_system and disk.slot in json.loads(self._bootable.read_text())["disks"]

    def _volumes(self, disk: Disk) -> list[signatures.Volume]:
        if not self.holds_system(disk):
            return signatures.of_data_disk(self.directory / "disks" / disk.slot)
        boot = json.loads(self._bootable.read_text())
        has_guests = volumes.has_guests(self._pve, volumes.SYSTEM_DISK)
        return signatures.of_system(boot["layout"][0], boot["uuid"], has_guests=has_guests)

    @property
    def _system_uuid(self) -> str:
        """That of the system that is installed next, or was just now. Each erasure changes it."""
        return str(uuid5(NAMESPACE_OID, f"{self.mac} {self.wipes()}"))

    def _announce_erasure(self, disk: Disk) -> None:
        if observer := observer_of(self.cluster_dir.resolve()):
            observer.before_erasure(self, disk)

    def _wipe(self, disk: Disk) -> None:
        self._announce_erasure(disk)
        with caused_by("the wipe"):
            self._erase(disk)

    def _erase(self, disk: Disk) -> None:
        self._lose_volumes(disk)
        if self.holds_system(disk):
            self._remove_system()
        counter = self.directory / "disks" / f"{disk.slot}.wipes"
        counter.parent.mkdir(exist_ok=True)
        counter.write_text(str(self.wipes(disk.slot) + 1))
        shutil.rmtree(self.directory / "disks" / disk.slot, ignore_errors=True)

    def _lose_volumes(self, disk: Disk) -> None:
        """Those in the pool or volume group of a data disk. The installed system knows its node."""
        if (name := self.directory / "disks" / disk.slot / "name").exists():
            volumes.erase(PveRoot(self.root), {name.read_text()} - volumes.SYSTEM_DISK)

    def _remove_system(self) -> None:
        volumes.erase(PveRoot(self.root), volumes.SYSTEM_DISK)
        self._bootable.unlink(missing_ok=True)
        shutil.rmtree(self.root, ignore_errors=True)

    # --- installation ----------------------------------------------------------------------------

    async def _install(self, boots: Boots, relay: Relay) -> bool:
        """Install the system. Raises `InstallerRefused` where the real installer opens a shell."""
        hardware = self._hardware()
        faults = self.faults
        if faults.memory_fails and self.has_system:
            faults.memory_fails = False
            assert self.hardware is not None
            self.hardware = evolve(self.hardware, memory=hardware.memory // 2)
            hardware = self._hardware()
        self._enter(Phase.INSTALLER, "boots the Proxmox installer")
        await self._moment(2)
        if faults.needs_argument and faults.needs_argument not in boots.kernel.arguments.split():
            await trio.sleep_forever()
        if faults.loses_init and has_file(boots, "init"):
            self._say("Kernel panic - not syncing: Attempted to kill init!")
            await trio.sleep_forever()
        await self._hang_in("installer")
        find_iso(boots)
        if not {"proxmox-start-auto-installer", "proxauto"} & set(boots.kernel.arguments.split()):
            raise InstallerRefused("the graphical installer waits for input")
        installer = Installer(hardware=hardware, release=self.release, source_ip=self.ip, say=self._say)
        await relay.send_disks(hardware, self.boot_order.network_entries)
        waits_for_dhcp = has_file(boots, "provd/dhcp-timeout.sh")
        if faults.port_forwards_late or (faults.spanning_tree and not waits_for_dhcp):
            raise AnswerNotFetched("io: Network is unreachable (os error 101)")
        order = await installer.fetch_order(
            f"{self.public_url}/api/boot/answer",
            token=find_token(boots),
            lose_first_response=faults.answer_response_lost,
        )
        self._say(
            f"received the answer file for {order.fqdn} on {', '.join(disk.device for disk in order.disks)}"
        )
        if faults.first_boot_script_lost:
            raise InstallerRefused("failed to retrieve the first-boot script: connection timed out")
        first_boot = None if order.first_boot is None else await installer.fetch_first_boot(order.first_boot)
        await self._moment(1)
        with caused_by("the installer"):
            for disk in order.disks:
                self._announce_erasure(disk)
                self._lose_volumes(disk)
            self._remove_system()  # also if it was on another disk, because a simulated machine has only one
        for disk in order.disks:
            self._erase(disk)
            self._say(f"wipes {disk.device}")
        self._old_systems.rename(order.filesystem)
        relay.tables.append(self._system_uuid)
        await relay.log("INFO: Calling low-level installer", "INFO: progress   2.0 % - create partitions")
        await self._moment(2)
        if faults.write_error or any(disk.name.startswith("mmcblk") for disk in order.disks):
            await relay.log(
                "INFO: progress 100.0 % - installation finished",
                "ERROR: Installation failed: low level installer returned early: "
                f"unable to partition harddisk '{order.disks[0].device}'",
            )
            return True  # provd sets reboot-on-error
        await relay.log("INFO: progress  50.0 % - configuring base system")
        await self._moment(2)
        machine_id, keys = await self._write_system(order, boots, first_boot)
        with self._pve.edit() as state:
            state.first_ssh_port = self.stock_ssh_port
        self.write_boot_loader(order)
        self.boot_order.put_first(DISK)
        await relay.log("INFO: Installation done.")
        await self._report(installer, order, machine_id, keys)
        await self._moment(1)
        return order.reboot_mode == "reboot"

    async def install_by_hand(
        self, hostname: str, password: str, *, ip: str = "", zfs: bool = False, ssh_port: int = 0
    ) -> None:
        """Install a system on the first disk, as from a USB stick, while the machine is off.

        The system knows nothing of provd.
        """
        hardware = self._hardware()
        address = ip or self.ip
        gateway = f"{address.rpartition('.')[0]}.254"
        place = {"country": "us", "keyboard": "en-us", "timezone": "UTC", "mailto": "root@example.test"}
        system = {"filesystem": "zfs", "zfs": {"raid": "raid0"}} if zfs else {"filesystem": "ext4"}
        answer = {
            "global": {**place, "fqdn": f"{hostname}.example.test", "root-password": password},
            "network": {
                "source": "from-answer",
                "cidr": f"{address}/24",
                "gateway": gateway,
                "dns": gateway,
                "filter": {"ID_NET_NAME_MAC": f"*{self.mac.replace(':', '')}"},
            },
            "disk-setup": {**system, "disk-list": [hardware.disks[0].name]},
        }
        order = check_document(answer, self.release, hardware)
        self._erase(order.disks[0])
        self._remove_system()
        self._old_systems.rename(order.filesystem)
        await self._write_system(order, Boots(Image(url="", arguments="", content=b""), ()), None)
        with self._pve.edit() as state:
            state.by_hand = True
            state.first_ssh_port = ssh_port
        self.write_boot_loader(order)
        self.boot_order.put_first(DISK)

    async def _write_system(
        self, order: InstallOrder, boots: Boots, first_boot: bytes | None
    ) -> tuple[str, dict[str, str]]:
        leaked = leaked_arguments(f"vmlinuz {boots.kernel.arguments}")  # iPXE adds the name on UEFI
        machine_id = build_root(self.root, order, leaked=leaked, first_boot=first_boot, release=self.release)
        ip = self._address(order)
        install_pve_tools(
            self.root,
            cluster_dir=self.cluster_dir,
            hostname=order.hostname,
            ip=ip,
            root_password=order.root_password or "",
        )
        shadow.write(self.root, order.root_password_hashed or shadow.hashed(order.root_password or ""))
        versions.set_installed(self.root, self.packages)
        if Cluster.open(self.cluster_dir).read().release_of(order.hostname).has_cluster_id:
            (self._pve.pve / CLUSTER_ID).mkdir()
        install_programs(self.root)
        if self.on_install is not None:
            self.on_install(self.root)
        # curl and wget use the machine's own address, like on real hardware.
        (self.root / "root/.curlrc").write_text(f"interface = {ip}\n")
        (self.root / "root/.wgetrc").write_text(f"bind_address = {ip}\n")
        update_grub = str(self.root / "usr/local/bin/update-grub")
        await trio.run_process([update_grub], stdin=DEVNULL)
        return machine_id, make_host_keys(self.root / "etc/ssh", f"root@{order.hostname}")

    def write_boot_loader(self, order: InstallOrder) -> None:
        """Install the boot loader, which makes the disk bootable."""
        boot = {
            "ip": self._address(order),
            "pins": dict(order.network.pins),
            "bridged": order.network.nic.mac,
            "disks": [disk.slot for disk in order.disks],
            "uuid": self._system_uuid,
            "zfs": order.filesystem == "zfs",
            "layout": [order.filesystem, order.raid],
            "partition": system_partition(order),
        }
        create_volumes(self.root.parent, order, self._hardware().memory)
        self._bootable.write_text(json.dumps(boot))

    def _address(self, order: InstallOrder) -> str:
        """The address of the new system. Static addresses are only used if they are on this computer."""
        wanted = order.network.cidr.ip
        return str(wanted) if wanted.is_loopback else self.ip

    async def _report(
        self, installer: Installer, order: InstallOrder, machine_id: str, keys: dict[str, str]
    ) -> None:
        """Send the webhook if the answer file has one. An error stops the machine without reboot-on-error."""
        if order.webhook is None:
            return
        if self.faults.wrong_host_keys_in_webhook:
            with TemporaryDirectory() as elsewhere:
                keys = make_host_keys(Path(elsewhere), "root@elsewhere")
        if self.faults.unreadable_host_key:
            keys = keys | {"rsa": "unknown"}
        if order.filesystem == "zfs" and self._old_systems.has_root_pool:
            keys = dict.fromkeys(keys, "unknown")
        report = install_report(
            order, installer.hardware, self.release, machine_id=machine_id, host_keys=keys
        )
        try:
            if self.faults.webhook_lost:
                raise InstallerRefused("the post-installation webhook failed: connection timed out")
            for _ in range(2 if self.faults.duplicate_webhook else 1):
                await installer.report(order.webhook, report)
            self._say("is installed and has reported it")
        except InstallerRefused as refusal:
            if not order.reboot_on_error:
                raise
            self._say(f"{refusal}; reboots anyway")

    # --- the installed system --------------------------------------------------------------------

    async def _run_installed(self) -> bool:
        """Run it until it reboots (True) or powers itself off (False)."""
        self._enter(Phase.BOOTING_DISK, "boots its own disk")
        await self._moment(2)
        boot = json.loads(self._bootable.read_text())
        assert self.hardware is not None
        if not self.hardware.uefi and self._old_systems.is_bootable(self.hardware.disks[0].slot):
            self._say("starts the old system on its first disk")
            await trio.sleep_forever()
        if boot.get("zfs") and self._old_systems.has_root_pool:
            self._say("cannot import 'rpool': more than one matching pool")
            await trio.sleep_forever()
        write_kernel_view(self.root, self._hardware(), pins=boot["pins"], bridged=boot["bridged"])
        filesystem, raid = boot.get("layout", ("ext4", None))
        devices = [disk.device for disk in self._hardware().disks if disk.slot in boot["disks"]]
        write_root_view(self.root, filesystem, raid, devices)
        if "partition" in boot:
            show_partition(self.root, devices, *boot["partition"])
        own = self._pve.read()
        system = InstalledSystem(
            root=self.root,
            ip=own.ip if own.by_hand else boot["ip"],
            ssh_port=own.first_ssh_port or self.ssh_port,
            say=self._say,
        )
        if not (cluster := Cluster.open(self.cluster_dir)).read().ssh_port:
            with cluster.edit() as state:
                state.ssh_port = self.ssh_port

        def ssh_answers(server: SshServer | None) -> None:
            self.ssh_server = server
            self._enter(Phase.INSTALLED_SYSTEM, f"is up, SSH answers on {system.ip} port {self.ssh_port}")

        self._pve.path(BOOTING).touch()
        word = await system.run_until_stopped(partial(self._start_up, system), ssh_answers=ssh_answers)
        return word == "reboot"

    async def _start_up(self, system: InstalledSystem, nursery: trio.Nursery) -> None:
        if switch.port_of(self.directory) is not None:
            await system.run(["ifreload", "-a"])
        if self.ssh_server and (self._pve.read().by_hand or system.ssh_port != self.ssh_port):
            nursery.start_soon(follow_settings, self.root, self.ssh_server, (system.ip, system.ssh_port))
        await self._moment(1)

        async def start_pveproxy() -> None:
            serve = partial(
                serve_api, Cluster.open(self.cluster_dir), self._pve.read().hostname, root=self.root
            )
            address, port = await nursery.start(serve)
            self._say(f"serves the API on {address} port {port}")

        await system.start_up(
            nursery,
            before_pveproxy=self.before_pveproxy,
            start_pveproxy=start_pveproxy,
            run_twice=self.faults.duplicate_phone_home,
        )
        self._enter(Phase.IDLE, "has completed its start")

    @property
    def _pve(self) -> PveRoot:
        return PveRoot(self.root)

    # --- small things ----------------------------------------------------------------------------

    def _hardware(self) -> Hardware:
        assert self.hardware is not None
        named = in_boot(self.hardware, self.boots, self.mac)
        return hostile(named) if self.faults.hostile_strings else named

    def _enter(self, phase: Phase, line: str) -> None:
        self.phase = phase
        self._say(line)
        if (event := self._entered.pop(phase, None)) is not None:
            event.set()

    def _say(self, line: str) -> None:
        """Print one line, without control characters from vendor strings."""
        clean = "".join(char if char.isprintable() else "?" for char in line)
        self.console.append(clean)
        if self.on_event is not None:
            self.on_event(f"{self.mac}  {clean}")

    async def _hang_in(self, stage: str) -> None:
        if self.faults.hangs_in == stage:
            self._enter(Phase.HANGING, f"hangs in the {stage}")
            await trio.sleep_forever()

    async def _moment(self, weight: float) -> None:
        """Wait, so that people can see the step. No test depends on it."""
        if self.pace:
            await trio.sleep(self.pace * weight)
