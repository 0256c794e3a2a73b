"""Decides what a test installation would do and where, and whether it can start. It changes nothing."""

import secrets
from collections.abc import Sequence
from contextlib import suppress
from functools import partial

import trio
from attrs import evolve, frozen

from provd.baremetal.images.installer_access import InstallerAccess
from provd.baremetal.images.installer_mode import installer_of
from provd.baremetal.installer import memory
from provd.baremetal.installer.disk_setup import MOST_UNSEEN_DISKS
from provd.baremetal.installer.plan import plan_or_reason
from provd.baremetal.pxe.boot_servers import NetworkBoot
from provd.cluster.ok_to_stop.unavailable import Away, without
from provd.config.first_start import unconfirmed_network
from provd.config.provisioning import Config
from provd.config.server_types import ServerTypes
from provd.domain.baremetal.processors import Processor
from provd.domain.checks import Check, impossible, ok, unknown, warning
from provd.domain.cluster.cluster import Node
from provd.domain.errors import ClusterFailed, Conflict, Invalid
from provd.domain.failures import NoAnswer, NoPlan
from provd.domain.hosts import Host, HostOptions, Membership
from provd.domain.operations import Kind
from provd.domain.provisioning.boot_mode import BootChoice
from provd.domain.provisioning.disk_options import DEFAULT_BTRFS, DEFAULT_ZFS, BtrfsOptions, ZfsOptions
from provd.domain.provisioning.install_plan import InstallPlan
from provd.domain.provisioning.layout import Layout
from provd.domain.provisioning.selftest import (
    DATA_BYTES,
    DISK_GIB,
    LONGEST_KEEP_MINUTES,
    NAME,
    Model,
    Selftest,
    SelftestOrder,
    Vm,
    disks_for,
)
from provd.domain.text.wording import listed, size
from provd.provisioning.selftest.machines import ASK_SECONDS, SelftestMachines, describe_machine
from provd.provisioning.selftest.node import NodeOffer, offer_command, parse_offer
from provd.provisioning.selftest.placement import CandidateNode, VmNeeds, best_placement
from provd.proxmox.admin import NO_KEY
from provd.proxmox.read.node.firmware import FirmwareState
from provd.proxmox.read.placement.capacity import read_capacities
from provd.store import hosts, images, operations
from provd.store.baremetal import hardware, selftests
from provd.store.database import Db, Store
from provd.store.images import Image

OTHER_IMAGE = "Name another one with `--image`, or change the default: `provd image default NAME`."


@frozen(kw_only=True)
class SelftestRequest:
    like: str | None = None
    """The name of the host whose firmware mode and disk layout are tested. Default: the first node."""
    image: str | None = None
    """Default: the one that a rebuild of that host installs."""
    node: str | None = None
    """Where the virtual machine runs. Default: the suitable node with the most free memory."""
    storage: str | None = None
    """Default: the local one with the most room."""
    bridge: str | None = None
    """Default: the one in provd's network."""
    vlan: int | None = None
    """Only with `bridge`."""
    keep_minutes: int = 0
    """After a failure, keep the machine so long, for a look at its console."""


@frozen(kw_only=True)
class CheckedSelftest:
    """The result of the checks before a test installation."""

    checks: Sequence[Check]
    order: SelftestOrder | None = None
    """What the test would do. None if a check blocks."""

    @property
    def summary(self) -> str:
        """Return the sentences that say which virtual machine the test creates and installs.

        Empty if it is blocked.
        """
        if self.order is None:
            return ""
        test = self.order.test
        model = test.model
        place = test.place
        return (
            f"provd creates a virtual machine on {place.node}: {size(test.memory_mib << 20)} of memory, "
            f"disks on {place.storage}, network on {place.network}. It installs {test.image} there as on "
            f"{model.name}: {model.firmware}, {model.layout}. Then it destroys the machine."
        )


@frozen(eq=False)
class SelftestChecks:
    config: Config
    store: Store
    server_types: ServerTypes
    machines: SelftestMachines
    installer_access: InstallerAccess
    boot: NetworkBoot

    async def check(self, request: SelftestRequest) -> CheckedSelftest:
        """Check whether a test installation can start, and plan its image, virtual machine and placement.

        It changes nothing. Raises `Invalid` and `NotFound` for a wrong request.
        """
        _validate(request, self.config)
        read = self.store.read
        if isinstance(nodes := await self._nodes(), Check):
            return CheckedSelftest(checks=[nodes])
        host = read(lambda db: _model_host(db, request.like, nodes))
        chosen = [node for node in nodes if request.node is None or node.name.lower() == request.node.lower()]
        if not chosen:
            raise Invalid(f"the cluster has only {listed([node.name for node in nodes], 30)}", "node")
        itself = [node for node in nodes if node.name.lower() == host.hostname]
        candidates = await self._read_candidates({node.name: node for node in (*chosen, *itself)})
        plan, model, layout_check = await self._model(
            host, next((candidates[node.name] for node in itself), None)
        )
        if plan is None or model is None:
            return CheckedSelftest(checks=[layout_check])
        image = read(lambda db: _image(db, request.image, plan, self.config))
        memory_mib = memory.memory_needed(installer_of(image)) if image else memory.NEEDED_MIB[0][1]
        needs = VmNeeds(
            memory=memory_mib << 20,
            disks=(model.disks * DISK_GIB << 30) + DATA_BYTES,
            subnet=self.config.pxe.subnet,
            storage=request.storage,
            bridge=request.bridge,
            vlan=request.vlan,
        )
        placement = best_placement([candidates[node.name] for node in chosen], needs)
        choice = self.server_types.boot_choice(host)
        checks = [
            *read(_other_tests),
            *await self._check_unknown_machines(),
            layout_check,
            *self._check_installer(image, plan, model),
            *_check_boot_mode(model, choice),
            *placement.checks,
        ]
        if placement.place is None or any(check.blocks for check in checks):
            return CheckedSelftest(checks=checks)
        test = Selftest(
            model=model,
            place=placement.place,
            vm=Vm.of(secrets.token_hex(16)),
            memory_mib=memory_mib,
            image_id=image.id if image else None,
            image=image.name if image else self.config.proxmox.installer_url,
            keep_minutes=request.keep_minutes,
        )
        return CheckedSelftest(checks=checks, order=_order(test, plan, choice))

    async def _nodes(self) -> Sequence[Node] | Check:
        """Return the cluster's nodes sorted by name, or else a blocking check that says why there are none.

        It blocks without a cluster, an SSH key, a response or quorum.
        """
        admin = self.machines.admin
        if not admin.has_cluster:
            advice = "Connect your cluster with `provd cluster connect ADDRESS`, or install its first node."
            return impossible("cluster", "The test needs a node for its virtual machine.", advice=advice)
        if admin.key is None:
            return impossible("cluster", f"{NO_KEY}.")
        problem = f"no response within {ASK_SECONDS:.0f} s"
        with trio.move_on_after(ASK_SECONDS):
            try:
                cluster = await admin.cluster(None)
            except ClusterFailed as exc:
                problem = str(exc)
            else:
                no_quorum = impossible("cluster", "The cluster has no quorum, so it cannot create a guest.")
                return sorted(cluster.nodes, key=lambda node: node.name) if cluster.quorate else no_quorum
        return unknown("cluster", "provd could not read the cluster.", problem, "See `provd cluster check`.")

    async def _check_unknown_machines(self) -> list[Check]:
        """Return a warning about guests that look like test machines, but that this database does not know.

        That can happen after a restore.
        """
        known = {record.test.vm.vmid for record in self.store.read(partial(selftests.latest, limit=0))}
        with trio.move_on_after(ASK_SECONDS), suppress(ClusterFailed):
            guests = await self.machines.admin.guests(None, avoid="")
            if misplaced := [
                guest.label for guest in guests if guest.name.startswith(NAME) and guest.vmid not in known
            ]:
                message = (
                    f"These guests look like machines of tests that provd does not know: {listed(misplaced)}."
                )
                return [warning("old machines", message, advice="Destroy them in Proxmox VE.")]
        return []

    async def _read_candidates(self, nodes: dict[str, Node]) -> dict[str, CandidateNode]:
        """Ask the nodes in parallel what they offer a virtual machine, and return a candidate for each."""
        machines = self.machines
        online = [name for name, node in nodes.items() if node.online]
        offers: dict[str, NodeOffer | NoAnswer] = dict.fromkeys(nodes, NoAnswer("it is offline"))

        async def ask(name: str) -> None:
            """Read what one node offers a virtual machine into `offers`, or the reason why that failed."""
            try:
                offers[name] = parse_offer(await machines.run(name, offer_command(), None), name)
            except ClusterFailed as exc:
                offers[name] = NoAnswer(str(exc))

        async with trio.open_nursery() as nursery:
            for name in online:
                nursery.start_soon(ask, name)
            capacities = await read_capacities(machines.admin.open_node, online, {})
        free = {
            name: capacity if isinstance(capacity, NoAnswer) else capacity.memory
            for name, capacity in capacities.items()
        }
        addresses = {node.name: node.address for node in machines.connection.remembered()}
        return {
            name: CandidateNode(
                name=name,
                address=addresses.get(name, ""),
                busy=self.store.read(partial(_why_busy, node=node)),
                offer=offers[name],
                memory=free.get(name, NoAnswer("it is offline")),
            )
            for name, node in nodes.items()
        }

    async def _model(
        self, host: Host, node: CandidateNode | None
    ) -> tuple[InstallPlan | None, Model | None, Check]:
        """Return the host's install plan, the firmware and layout that the test imitates, and their check.

        A running node is read as a rebuild would read it. For other hosts, what provd knows counts. Plan and
        model are None if the host cannot be installed as configured.
        """
        name = host.hostname
        firmware = None
        if node is not None and isinstance(node.offer, NodeOffer):
            machine = await self.machines.admin.machine_of(node.name)
            firmware = node.offer.firmware
            if machine is not None and machine.layout is not None:
                host = evolve(host, layout=machine.layout)
            else:
                node = None
        plan = plan_or_reason(self.config, self.server_types.of(host), host)
        if isinstance(plan, NoPlan):
            return None, None, impossible("layout", f"{name} cannot be installed as configured: {plan}.")
        is_read = firmware is not None and node is not None
        firmware = firmware or self.store.read(lambda db: _last_firmware(db, host))
        model = Model(
            host_id=host.id,
            name=name,
            uefi=firmware is not FirmwareState.BIOS,
            secure_boot=firmware is FirmwareState.SECURE_BOOT,
            filesystem=plan.filesystem,
            raid=plan.raid,
            disks=disks_for(plan.filesystem, plan.raid, len(plan.disks)),
        )
        message = f"The machine gets {model.firmware} and {model.layout}"
        if is_read:
            fewer = f" It has {len(plan.disks)} disks." if len(plan.disks) != model.disks else ""
            return plan, model, ok("layout", f"{message}, like a rebuild of {name}.{fewer}")
        message += f". provd could not read all that from {name}, so it used settings and earlier reports."
        return plan, model, warning("layout", message, advice="Check that it is what you want to test.")

    def _check_installer(self, image: Image | None, plan: InstallPlan, model: Model) -> list[Check]:
        """Return the checks that object to the test's image or to provd's PXE boot. Empty if all is well."""
        config = self.config
        checks = []
        if image is None and not config.proxmox.installer_url:
            advice = "Get one: `provd image download`."
            checks.append(impossible("image", f"There is no image of {plan.product.label}.", advice=advice))
        if self.installer_access.processor(image) is Processor.ARM64:
            checks.append(impossible("image", "The test cannot run an image for arm64.", advice=OTHER_IMAGE))
        if not config.network_confirmed:
            checks.append(unconfirmed_network("network boot"))
        elif not config.pxe.enabled:
            message = "provd's PXE boot is off, so your own DHCP server must send the machine to provd."
            checks.append(warning("network boot", message))
        elif model.secure_boot and self.boot.shim_problem and not self.boot.loaders.has_signed_ipxe():
            message = f"{model.name} has Secure Boot on, and cannot PXE boot: {self.boot.shim_problem}."
            advice = "Disable Secure Boot in its firmware, or test the installation of another host."
            checks.append(impossible("secure boot", message, advice=advice))
        return checks


def _validate(request: SelftestRequest, config: Config) -> None:
    """Raise `Invalid` if the request has a wrong keep time or VLAN, or an image that cannot be chosen."""
    if not 0 <= request.keep_minutes <= LONGEST_KEEP_MINUTES:
        raise Invalid(f"a machine can be kept for 0 to {LONGEST_KEEP_MINUTES} minutes", "keep_minutes")
    if request.vlan is not None and not 1 <= request.vlan <= 4094:
        raise Invalid("the VLAN must be between 1 and 4094", "vlan")
    if request.vlan is not None and request.bridge is None:
        raise Invalid("name the bridge of this VLAN, too", "bridge")
    if request.image is not None and config.proxmox.installer_url:
        raise Invalid("provd cannot choose an image, because proxmox.installer_url is set", "image")


def _model_host(db: Db, name: str | None, nodes: Sequence[Node]) -> Host:
    """Return the host that the test imitates: the named one, or else the first node, preferably one online.

    Raises `Conflict` if no node is registered as a host.
    """
    if name is not None:
        return hosts.named(db, name)
    names = [node.name.lower() for node in sorted(nodes, key=lambda node: not node.online)]
    if not (registered := [host for host in hosts.everyone(db) if host.hostname in names]):
        raise Conflict("no node of the cluster is a host yet. Run `provd cluster import`")
    return min(registered, key=lambda host: names.index(host.hostname))


def _image(db: Db, name: str | None, plan: InstallPlan, config: Config) -> Image | None:
    """Return the image to test: the named one, or else the product's default.

    None if there is no default, or the installer is external. Raises `Invalid` if the named image is of
    another product.
    """
    if name is None:
        return None if config.proxmox.installer_url else images.default(db, plan.product)
    if (image := images.named(db, name)).product != plan.product:
        raise Invalid(f"{name} is not an image of {plan.product.label}, which {plan.hostname} gets", "image")
    return image


def _last_firmware(db: Db, host: Host) -> FirmwareState:
    """Return the host's firmware mode from its stored layout or last hardware report. The default is UEFI."""
    reported = hardware.get(db, host.id)
    bios = host.layout.bios if host.layout is not None else None
    if bios or (bios is None and reported is not None and reported.hardware.bios):
        return FirmwareState.BIOS
    return (
        FirmwareState.SECURE_BOOT
        if reported is not None and reported.hardware.secure_boot
        else FirmwareState.UEFI
    )


def _why_busy(db: Db, node: Node) -> str:
    """Return why the node takes no test machine now (offline, busy, in maintenance), or an empty text."""
    if not node.online:
        return "is offline"
    for operation in operations.active(db):
        if operation.hostname == node.name.lower():
            return f"is busy with operation {operation.id}"
    away = Away.read(db)
    return "" if without([node.name], away.in_maintenance | away.closed) else "is in maintenance"


def _other_tests(db: Db) -> list[Check]:
    """Return a blocking check if another test runs, or a warning if machines of earlier tests remain."""
    for operation in operations.active(db):
        if operation.kind is Kind.SELFTEST:
            message = f"Another test installation runs: operation {operation.id}."
            return [impossible("other test", message, advice="Wait for it, or cancel it.")]
    remaining = [describe_machine(record) for record in selftests.left_over(db)]
    return [warning("other test", " ".join(remaining))] if remaining else []


def _check_boot_mode(model: Model, choice: BootChoice) -> list[Check]:
    """Return a check about the boot mode `original`, if the test imitates a host that has it."""
    if choice is not BootChoice.ORIGINAL:
        return []
    if model.disks > MOST_UNSEEN_DISKS:
        message = f"In the boot mode original, provd cannot select {model.disks} disks that it has not seen."
        return [impossible("boot mode", message, advice="Test the installation of another host.")]
    return [ok("boot mode", f"The machine boots Proxmox's unchanged installer, like {model.name}.")]


def _order(test: Selftest, plan: InstallPlan, choice: BootChoice) -> SelftestOrder:
    """Build the order for a test: the host options and layout of its virtual machine, copied from `plan`.

    Address, NIC and sizes belong to the real machine, so they are left out.
    """
    disks = test.vm.system_disks(test.model.disks)
    given = plan.disk_options
    return SelftestOrder(
        test=test,
        options=HostOptions(
            product=plan.product,
            boot_mode=choice,
            cluster=Membership.NONE,
            filesystem=plan.filesystem,
            raid=plan.raid,
            disks=disks,
            domain=plan.domain,
            timezone=plan.timezone,
            keyboard=plan.keyboard,
            country=plan.country,
            mailto=plan.mailto,
        ),
        layout=Layout(
            filesystem=plan.filesystem,
            raid=plan.raid,
            disks=disks,
            zfs=evolve(given, hdsize=None, arc_max=None) if isinstance(given, ZfsOptions) else DEFAULT_ZFS,
            btrfs=evolve(given, hdsize=None) if isinstance(given, BtrfsOptions) else DEFAULT_BTRFS,
        ),
    )
