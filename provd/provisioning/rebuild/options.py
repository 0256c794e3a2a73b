"""The options of the operations that give a host a new system."""

from collections.abc import Callable

from attrs import field, frozen

from provd.domain.baremetal.identity import Identity
from provd.domain.checks import Check
from provd.domain.disks.selection import DiskSelection
from provd.domain.hosts import MachineNeeds, StaticAddress
from provd.domain.operations import OperationOptions
from provd.domain.provisioning.first_network import FirstNetwork
from provd.domain.provisioning.found_guests import FoundGuests
from provd.domain.provisioning.layout import Layout
from provd.domain.provisioning.manual_install import ManualInstall
from provd.operations.step import Situation


@frozen(kw_only=True)
class RebuildOptions(OperationOptions):
    is_only_node: bool = False
    machine: Identity | None = None
    """The machine of the node, if it has the MAC address of the host."""
    manual_install: ManualInstall | None = None
    """The system that the owner has installed. The operation uses it, and offers no installer."""
    temporary_key: bytes = field(default=b"", repr=False)
    """The seed of the SSH key that the manual installation accepts already."""
    kept_address: StaticAddress | None = None
    """The address of the node, which becomes an option of the host."""
    needs: MachineNeeds | None = None
    adds_storage: bool | None = None
    """Whether the plan has announced a storage for guests. None: a retry, which follows its installation."""
    takes_repository: bool | None = None
    """Whether it has announced the repository of the other nodes. None as above."""
    compares_nodes: bool | None = None
    """Whether it has compared a new node with the others, which the result repeats. None as above."""
    found_guests: FoundGuests | None = None
    first_network: FirstNetwork | None = None
    accepted_boot_doubts: frozenset[str] = frozenset()
    overridden: tuple[Check, ...] = ()
    """The blocking checks that the operator overrode."""
    layout: Layout | None = None
    """How the host was installed."""
    system_disks: DiskSelection | None = None
    """The disks that the checks have shown."""
    trust_first_machine: bool = False
    """Whether the machine that gets the answer file joins without a confirmation."""
    keep_root_password: bool = False
    is_password_chosen: bool = False

    @property
    def starts_servers(self) -> bool | None:
        """Whether the plan starts infrastructure guests of the host. None if it does not say."""
        return None

    @property
    def is_last_node(self) -> bool:
        """Whether the host is dead, and no other node of its cluster is left."""
        return False


def is_last_node(situation: Situation) -> bool:
    """Whether the operation replaces a dead node of whose cluster no other node is left."""
    return isinstance(situation.options, RebuildOptions) and situation.options.is_last_node


def is_only_node(situation: Situation) -> bool:
    """Whether the operation rebuilds the only node of its cluster."""
    return isinstance(situation.options, RebuildOptions) and situation.options.is_only_node


def is_manual_install(situation: Situation) -> bool:
    """Whether the operation takes a system that the owner has installed."""
    return isinstance(situation.options, RebuildOptions) and situation.options.manual_install is not None


def if_announced(
    step: str, announced: Callable[[RebuildOptions], bool | None]
) -> Callable[[Situation], bool]:
    """Return the condition that this plan has announced `step`, or an earlier one that left it open."""

    def is_announced(situation: Situation) -> bool:
        is_due = announced(situation.options) if isinstance(situation.options, RebuildOptions) else None
        if is_due is None:
            is_due = step in situation.planned - situation.done
        return situation.joins and (is_due or step in situation.unfinished)

    return is_announced
