"""Reads which accounts the cluster has, and whether they may log in (pve-access-control 9.1)."""

from collections.abc import Mapping
from datetime import datetime

from attrs import frozen

from provd.domain.accounts import ROOT
from provd.domain.errors import ClusterFailed
from provd.proxmox.api.client import ApiClient
from provd.proxmox.api.responses import parse, parse_rows

USERS = "/access/users"
GROUPS = "/access/groups"
SEES_ALL_USERS = frozenset({"Sys.Audit", "User.Modify"})
"""Without one of these privileges on `GROUPS`, `USERS` succeeds, but leaves users out."""


@frozen(kw_only=True)
class ClusterUser:
    """A row of `USERS`."""

    userid: str
    enable: bool = True
    expire: int = 0
    """A Unix time, or 0 for never."""


async def read_users(api: ApiClient) -> Mapping[str, ClusterUser]:
    """Return all users by name. Raises `ClusterFailed`, also if the list may be incomplete."""
    users = {user.userid: user for user in parse_rows(ClusterUser, await api.get(USERS), api.name + USERS)}
    # The list of all permissions leaves out a path with NoAccess, which then seems to inherit from `/`.
    permissions = f"/access/permissions?path={GROUPS}"
    granted = parse(dict[str, dict[str, bool]], await api.get(permissions), api.name + permissions)
    # A complete list always has root, so this notices a privilege that was granted between the two requests.
    if SEES_ALL_USERS.isdisjoint(granted.get(GROUPS, {})) or ROOT not in users:
        raise ClusterFailed(f"{api.user} does not have Sys.Audit on {GROUPS}, so it cannot see all accounts")
    return users


def login_refusal(user: ClusterUser | None, at: datetime) -> str:
    """Return why Proxmox VE refuses this user, like "is disabled", or an empty text if it does not."""
    if user is None:
        return "no longer exists"
    if not user.enable:
        return "is disabled"
    return "has expired" if user.expire and user.expire < at.timestamp() else ""
