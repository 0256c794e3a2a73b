"""Reads what decides whether a host can be installed and join, before it leaves the cluster."""

from collections.abc import AsyncIterator, Mapping, Sequence
from contextlib import asynccontextmanager, suppress

from attrs import evolve, frozen

from provd.baremetal.images.installer_files import INITRD, ISO, KERNEL
from provd.baremetal.images.samples import ImageSamples, Sample
from provd.cluster.join.addresses import resolve_names
from provd.config.provisioning import Config
from provd.domain.cluster.cluster import Cluster
from provd.domain.errors import BadImage, ClusterFailed, ProfileFailed, SshFailed
from provd.domain.failures import NoAnswer
from provd.domain.hosts import Host, HostOptions, IPAddress, Mac, StaticAddress
from provd.domain.text.secrets import Secret
from provd.host_os.apt.replies import named_facts
from provd.host_os.profile.current_settings import read_current_settings
from provd.host_os.restore.nics import PhysicalNic, read_nics
from provd.host_os.scripts import Run
from provd.provisioning.preflight.secure_boot_facts import SecureBootFacts, SecureBootReader
from provd.provisioning.preflight.trial_download import download_here, download_on_node
from provd.proxmox.admin import ClusterAdmin
from provd.proxmox.commands.leave import boot_entry_command
from provd.proxmox.read.node.firmware import firmware_command, parse_firmware
from provd.proxmox.read_limit import CLUSTER, SEARCH_SECONDS, ReadTimedOut, reading
from provd.store.images import Image


@frozen(kw_only=True)
class InstallFacts:
    """What provd has found out about the image, the node's NICs and address, and the installer download."""

    image_problem: str = ""
    """What is wrong with the files of the image, as a sentence."""
    unread: str = ""
    """Why the running node could not be read, although provd has an SSH key."""
    cards: Sequence[PhysicalNic] = ()
    """The NICs of the running node. Empty if they are unknown."""
    lacks_boot_entry: bool = False
    """Whether the node shows no UEFI entry for a PXE boot with the host's NIC."""
    secure_boot: SecureBootFacts | None = None
    """None if provd serves no boot loaders."""
    other_boot_entries: frozenset[Mac] = frozenset()
    """The node's other NICs that have such an entry. Only read if the host's NIC has none."""
    address: StaticAddress | None = None
    """The static management address of the running node."""
    management_ports: frozenset[str] = frozenset()
    """The interfaces that carry the management address without a VLAN tag."""
    download_error: str | None = None
    """The error of the trial download. Empty if it worked, and None if there was none."""
    names: Mapping[str, IPAddress] | NoAnswer = frozendict()
    """The addresses of the host names in corosync.conf, or why they are unknown."""


@frozen(eq=False)
class InstallFactsReader:
    config: Config
    admin: ClusterAdmin
    samples: ImageSamples
    secure_boot: SecureBootReader

    async def read(
        self, host: Host, cluster: Cluster | None, image: Image | None, password: Secret | None
    ) -> InstallFacts:
        """Check the image, resolve the names in corosync.conf, and read the host's node if it is online.

        That includes a trial download of the installer: on the node, or without an SSH key on provd's
        machine. Failures are recorded in the result.
        """
        facts = InstallFacts(image_problem=self.image_problem(image))
        if self.config.pxe.enabled:
            facts = evolve(facts, secure_boot=self.secure_boot.read(host))
        if cluster is None:
            return facts
        facts = evolve(facts, names=await self._resolve_names(host, cluster, password))
        node = cluster.node(host.hostname)
        if node is None or not node.online:
            return facts
        if self.admin.key is None and self.config.proxmox.installer_url:
            return facts  # Only the node has to reach that server.
        try:
            async with self._samples(host, None if facts.image_problem else image) as samples:
                if self.admin.key is None:
                    return evolve(facts, download_error=await download_here(samples[0]) if samples else None)
                with reading(node.name, "its network and boot settings"):
                    return await self._read_node(facts, node.name, host, samples)
        except BadImage as exc:
            return evolve(facts, image_problem=f"The image is damaged: {exc}.")
        except (SshFailed, ProfileFailed, ReadTimedOut) as exc:
            return evolve(facts, unread=str(exc))

    def image_problem(self, image: Image | None) -> str:
        """Return what is wrong with the image's files. Empty if nothing is, or no image of provd is used."""
        return "" if image is None or self.config.proxmox.installer_url else self.samples.files.problem(image)

    async def _read_node(
        self, facts: InstallFacts, name: str, host: Host, samples: Sequence[Sample]
    ) -> InstallFacts:
        """Add the node's NICs, UEFI settings and static address over SSH, and download `samples` there."""
        async with self.admin.open_node(name) as session:
            cards = await read_nics(session.run)
            facts = evolve(facts, cards=cards, unread="" if cards else "it reported no network card")
            if facts.secure_boot is not None:
                with suppress(ClusterFailed):  # It stays unknown.
                    firmware = parse_firmware(named_facts(await session.run(firmware_command())))
                    facts = evolve(facts, secure_boot=self.secure_boot.read(host, firmware))
            if cards and not await _has_boot_entry(session.run, host.mac):
                others = [card.mac for card in cards if card.mac != host.mac]
                entries = [other for other in others if await _has_boot_entry(session.run, other)]
                facts = evolve(facts, lacks_boot_entry=True, other_boot_entries=frozenset(entries))
            with suppress(ProfileFailed):  # It has no static address.
                present = await read_current_settings(session.run, HostOptions())
                facts = evolve(
                    facts, address=present.options.address, management_ports=present.management_ports
                )
            if samples:
                error = await download_on_node(session.run, self.config.server.public_url, samples)
                facts = evolve(facts, download_error=error)
        return facts

    @asynccontextmanager
    async def _samples(self, host: Host, image: Image | None) -> AsyncIterator[Sequence[Sample]]:
        """Provide the installer files for a trial download while the context is open.

        They are those of the external web server, or else a sample of `image`, or else none.
        """
        if url := self.config.proxmox.installer_url:
            yield [Sample(f"{url}/{name}") for name in (KERNEL, INITRD, ISO)]
        elif image is None:
            yield []
        else:
            async with self.samples.offer(image, host.id) as sample:
                yield [sample]

    async def _resolve_names(
        self, host: Host, cluster: Cluster, password: Secret | None
    ) -> Mapping[str, IPAddress] | NoAnswer:
        """Return the addresses of the host names in corosync.conf, or the reason why they are unknown."""
        try:
            with reading(CLUSTER, "the addresses of its nodes", silence=SEARCH_SECONDS):
                return await resolve_names(self.admin, cluster, host.hostname, password)
        except ClusterFailed as exc:
            return NoAnswer(str(exc))


async def _has_boot_entry(run: Run, mac: Mac) -> bool:
    """Whether the node shows a UEFI entry for a PXE boot with this NIC."""
    return (await run(boot_entry_command(mac))).exit_status == 0
