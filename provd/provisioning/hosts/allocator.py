"""Chooses names and addresses for new hosts that have none."""

from collections.abc import Callable, Collection, Iterator, Sequence
from functools import cached_property
from itertools import count

from attrs import evolve

from provd.domain.errors import Conflict
from provd.domain.hosts import AddressPool, Host, HostOptions, IPAddress, StaticAddress
from provd.domain.lifecycle import State
from provd.store import hosts
from provd.store.cluster import node_machines
from provd.store.database import Db


class Allocator:
    """Hands out free host names and addresses within one transaction.

    It reads what is taken once, and each search continues where the last ended.
    """

    def __init__(
        self,
        db: Db,
        names: Collection[str] = (),
        options: Sequence[HostOptions] = (),
        is_free: Callable[[IPAddress], bool] = lambda _: True,
    ) -> None:
        """`names` and `options` are those that the operator gives to hosts in this transaction.

        `names` also has those for which the cluster still has files. `is_free` can rule out more addresses.
        """
        self._db = db
        self._given_names = names
        self._given_options = options
        self._is_free = is_free
        self._numbers: dict[str, Iterator[int]] = {}
        self._pools: dict[AddressPool, Iterator[IPAddress]] = {}

    def hostname(self, prefix: str) -> str:
        """Reserve and return the next free name that consists of `prefix` and a number."""
        numbers = self._numbers.setdefault(prefix, count(1))
        name = next(name for n in numbers if (name := f"{prefix}{n}") not in self._taken_names)
        self._taken_names.add(name)
        return name

    def address(self, pool: AddressPool) -> StaticAddress:
        """Reserve and return the next free address of the pool. Raises `Conflict` if all are taken."""
        for ip in self._pools.setdefault(pool, pool.addresses()):
            if str(ip) not in self._taken_addresses and self._is_free(ip):
                self._taken_addresses.add(str(ip))
                return pool.static(ip)
        raise Conflict(f"all addresses from {pool.first.ip} to {pool.last} are taken")

    def readdressed(self, host: Host, old: AddressPool | None, new: AddressPool | None) -> Host:
        """Return a host whose server type has changed with an address from the range of the new one.

        A host keeps an address that its owner has named, or with which it was installed.
        """
        address = host.options.address
        is_named = host.declared.address is not None or host.declared.dhcp
        is_reserved = address is None or (old is not None and address.cidr.ip in old)
        fits = address is not None and new is not None and address.cidr.ip in new
        if host.state is not State.REGISTERED or is_named or not is_reserved or fits:
            return host
        address = self.address(new) if new is not None else None
        return evolve(
            host, options=evolve(host.options, address=address), learned=evolve(host.learned, address=address)
        )

    @cached_property
    def _taken_names(self) -> set[str]:
        """The names of all hosts and nodes, and those that are given out in this transaction."""
        node_names = (node.name.lower() for node in node_machines.current(self._db))
        return {*hosts.hostnames(self._db), *self._given_names, *node_names}

    @cached_property
    def _taken_addresses(self) -> set[str]:
        """The IP addresses that hosts and nodes have now, or will have after their next rebuild."""
        everyone = hosts.everyone(self._db)
        options = (
            *(part for host in everyone for part in (host.options, host.learned)),
            *self._given_options,
        )
        static = (option.address.cidr.ip for option in options if option.address is not None)
        of_nodes = (address for node in node_machines.current(self._db) for address in node.addresses)
        return {*map(str, static), *(str(host.ip) for host in everyone), *of_nodes}
