"""The nodes that provd can switch to the free repository, through their profiles."""

from collections.abc import Iterator, Sequence

from provd.domain.hosts import Host
from provd.web.daemon_parts import Parts
from provd.web.updates.pending import Unchecked


def switches(parts: Parts, hosts: Sequence[Host], unchecked: Sequence[Unchecked]) -> Iterator[Host]:
    """A profile with a subscription key cannot have the free repository."""
    names = {name for one in unchecked if one.lacks_repository for name in one.names}
    for host in (one for one in hosts if one.hostname in names):
        profile = parts.host_os.system_reader.profiles.of(host)
        if parts.proxmox.access.can_log_in(host) and not profile.subscription_key:
            yield host
