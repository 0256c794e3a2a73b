"""Reads what decides whether a host can be installed and join, before it leaves the cluster."""

from collections.abc import AsyncIterator, Mapping, Sequence
from contextlib import asynccontextmanager, suppress
from types import MappingProxyType

import trio
from attrs import evolve, frozen

from provd.baremetal.images.installer_files import INITRD, ISO, KERNEL
from provd.baremetal.images.samples import ImageSamples, Sample
from provd.cluster.join.addresses import resolve_names
from provd.config.provisioning import Config
from provd.domain.cluster.cluster import Cluster
from provd.domain.errors import BadImage, ClusterFailed, ProfileFailed, SshFailed
from provd.domain.hosts import Host, HostOptions, IPAddress, Mac, StaticAddress
from provd.domain.text.secrets import Secret
from provd.host_os.profile.current_settings import read_current_settings
from provd.host_os.restore.nics import PhysicalNic, read_nics
from provd.provisioning.preflight.trial_download import download_here, download_on_node
from provd.proxmox.admin import ClusterAdmin
from provd.proxmox.commands.leave import boot_entry_command
from provd.store.images import Image

PER_NODE_SECONDS = 30.0
NAMES_SECONDS = 19.0


@frozen(kw_only=True)
class InstallFacts:
    image_problem: str = ""
    """What is wrong with the files of the image, as a sentence."""
    unread: str = ""
    """Why the running member could not be read, although provd has an SSH key."""
    cards: Sequence[PhysicalNic] = ()
    """Of the running member. Empty: unknown."""
    lacks_boot_entry: bool = False
    """It shows no UEFI entry for a network boot with the host's card."""
    address: StaticAddress | None = None
    """Its management address."""
    management_ports: frozenset[str] = frozenset()
    """As in `Present`."""
    download_error: str | None = None
    """Empty: the trial download worked. None: there was none."""
    names: Mapping[str, IPAddress] | str = MappingProxyType({})
    """The addresses of the host names in corosync.conf, or why they are unknown."""


@frozen(eq=False)
class InstallFactsReader:
    config: Config
    admin: ClusterAdmin
    samples: ImageSamples

    async def read(
        self, host: Host, cluster: Cluster | None, image: Image | None, password: Secret | None
    ) -> InstallFacts:
        found = InstallFacts(image_problem=self.image_problem(image))
        if cluster is None:
            return found
        found = evolve(found, names=await self._names(host, cluster, password))
        member = cluster.node(host.hostname)
        if member is None or not member.online:
            return found
        if self.admin.key is None and self.config.proxmox.installer_url:
            return found  # Only the member has to reach that server.
        try:
            async with self._samples(host, None if found.image_problem else image) as samples:
                if self.admin.key is None:
                    return evolve(found, download_error=await download_here(samples[0]) if samples else None)
                with trio.fail_after(PER_NODE_SECONDS):
                    return await self._read_node(found, member.name, host.mac, samples)
        except BadImage as exc:
            return evolve(found, image_problem=f"The image is damaged: {exc}.")
        except (SshFailed, ProfileFailed, trio.TooSlowError) as exc:
            return evolve(found, unread=str(exc) or f"no response within {PER_NODE_SECONDS:.0f} s")

    def image_problem(self, image: Image | None) -> str:
        return "" if image is None or self.config.proxmox.installer_url else self.samples.files.problem(image)

    async def _read_node(
        self, found: InstallFacts, name: str, mac: Mac, samples: Sequence[Sample]
    ) -> InstallFacts:
        async with self.admin.open_node(name) as session:
            cards = await read_nics(session.run)
            found = evolve(found, cards=cards, unread="" if cards else "it reported no network card")
            if cards and (await session.run(boot_entry_command(mac))).exit_status != 0:
                found = evolve(found, lacks_boot_entry=True)
            with suppress(ProfileFailed):  # It has no static address.
                present = await read_current_settings(session.run, HostOptions())
                found = evolve(
                    found, address=present.options.address, management_ports=present.management_ports
                )
            if samples:
                error = await download_on_node(session.run, self.config.server.public_url, samples)
                found = evolve(found, download_error=error)
        return found

    @asynccontextmanager
    async def _samples(self, host: Host, image: Image | None) -> AsyncIterator[Sequence[Sample]]:
        if elsewhere := self.config.proxmox.installer_url:
            yield [Sample(f"{elsewhere}/{name}") for name in (KERNEL, INITRD, ISO)]
        elif image is None:
            yield []
        else:
            async with self.samples.offer(image, host.id) as sample:
                yield [sample]

    async def _names(
        self, host: Host, cluster: Cluster, password: Secret | None
    ) -> Mapping[str, IPAddress] | str:
        try:
            with trio.fail_after(NAMES_SECONDS):
                return await resolve_names(self.admin, cluster, host.hostname, password)
        except (ClusterFailed, trio.TooSlowError) as exc:
            return str(exc) or f"no response within {NAMES_SECONDS:.0f} s"
