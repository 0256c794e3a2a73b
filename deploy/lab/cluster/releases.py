"""The differences between releases of Proxmox VE that clients can see."""

from attrs import frozen

IDENTITY_SINCE = "9.2.33"


@frozen(kw_only=True)
class Profile:
    version: str
    repoid: str = ""
    uniform_401: bool = True
    """One text for every failed ticket or token (libpve-http-server-perl of January 2026)."""

    @property
    def release(self) -> str:
        return ".".join(self.version.split(".")[:2])

    def _since(self, version: str) -> bool:
        return [*map(int, self.version.split("."))] >= [*map(int, version.split("."))]

    @property
    def message_in_body(self) -> bool:
        """Error bodies carry the text, not only the reason phrase (libpve-http-server-perl 5.2.0)."""
        return self._since("8.4")

    @property
    def has_ha_rules(self) -> bool:
        """Whether the release has HA rules. Earlier releases have groups."""
        return self._since("9")

    @property
    def has_container_preconditions(self) -> bool:
        return self._since("9")

    @property
    def has_deb822_sources(self) -> bool:
        """Whether the release has its repositories in .sources files. Earlier ones use .list files."""
        return self._since("9")

    @property
    def shows_fencing(self) -> bool:
        """HA can be disarmed, and its status says whether it is."""
        return self._since("9.2")

    @property
    def refuses_maintenance(self) -> bool:
        """A request for HA maintenance fails if HA would ignore it (pve-ha-manager 5.2.7, Helpers.pm)."""
        return self._since("9.3")

    @property
    def has_guest_identity(self) -> bool:
        """Guests cannot migrate to a node without it (pve-guest-common, GuestIdentity.pm)."""
        return self._since(IDENTITY_SINCE)

    @property
    def has_cluster_id(self) -> bool:
        """pmxcfs creates /etc/pve/cluster-id, and lets nobody write it (pve-cluster, cluster-id.c)."""
        return self._since("9.3")


DEFAULT_PROFILE = "pve93"
PROFILES = {
    "pve93": Profile(version="9.3.1", repoid="7c1e5a20d94b36f8"),
    "pve92": Profile(version="9.2.2", repoid="b9984c6d90a9f8b0"),
    "pve91": Profile(version="9.1.4", repoid="5ac30304265fbd8e"),
    "pve84": Profile(version="8.4.14", repoid="b502d23c55afcba1"),
    "old401": Profile(version="9.1.1", repoid="42db4a6cf33dac83", uniform_401=False),
    "pve81": Profile(version="8.1.4", repoid="ec5affc9e41f1d79", uniform_401=False),
}
