"""The nodes that provd can switch to the free repository, through their profiles."""

from collections.abc import Iterator, Sequence

from provd.domain.hosts import Host
from provd.parts import Parts
from provd.web.updates.pending import Unchecked


def switchable_hosts(parts: Parts, hosts: Sequence[Host], unchecked: Sequence[Unchecked]) -> Iterator[Host]:
    """Yield the hosts that lack a usable repository and that provd can switch to the no-subscription one.

    provd must be able to log in, and a profile with a subscription key cannot have that repository.
    """
    names = {name for group in unchecked if group.lacks_repository for name in group.names}
    for host in (candidate for candidate in hosts if candidate.hostname in names):
        profile = parts.host_os.system_reader.profiles.of(host)
        if parts.proxmox.access.can_log_in(host) and not profile.subscription_key:
            yield host
