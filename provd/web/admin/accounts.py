"""The API that gives Proxmox VE accounts a role in provd."""

from collections.abc import Sequence
from typing import TypedDict

from attrs import frozen
from quart import Blueprint, g

from provd.domain.accounts import ROOT, is_account
from provd.domain.activity import Event, NewActivity
from provd.domain.errors import Conflict, Invalid, NotFound
from provd.domain.roles import Role
from provd.domain.versions import check_version, version_of
from provd.store.admin import accounts
from provd.store.database import Db
from provd.store.host_changes import AppState, Change
from provd.web.http.endpoints import IfMatch, endpoint, send_etag


@frozen(kw_only=True)
class AccountRequest:
    """PUT /api/accounts/{name}"""

    role: Role


class AccountView(TypedDict):
    name: str
    """`user@realm`"""
    role: Role


class AccountList(TypedDict):
    accounts: Sequence[AccountView]
    """Empty without a cluster. Otherwise root@pam comes first, and cannot be changed."""


def blueprint(app_state: AppState) -> Blueprint:
    """Return the API routes that list, set and remove the roles of Proxmox VE accounts."""
    routes = Blueprint("accounts", __name__)

    @routes.get("/api/accounts")
    @endpoint
    async def list_accounts() -> AccountList:
        """List the Proxmox VE accounts that can sign in."""
        return {"accounts": app_state.store.read(account_views)}

    @routes.put("/api/accounts/<name>")
    @endpoint
    async def set_account(name: str, body: AccountRequest, *, if_match: IfMatch = None) -> AccountView:
        """Give a Proxmox VE account a role.

        It applies to its open sessions too.
        """
        _check_changeable(name)
        by = g.actor

        def work(change: Change) -> None:
            roles = accounts.roles(change.db)
            if not roles:
                raise Conflict("provd has no cluster, so it has no accounts. Connect one first")
            check_version(if_match, version_of(roles.get(name)))
            if roles.get(name) is not body.role:
                accounts.put(change.db, name, body.role)
                message = f"{by} gave the account {name} the role {body.role}"
                change.note(NewActivity(event=Event.ACCESS_ROLE_CHANGED, message=message))

        await app_state.change(work)
        send_etag(version_of(body.role))
        return {"name": name, "role": body.role}

    @routes.delete("/api/accounts/<name>")
    @endpoint
    async def remove_account(name: str) -> None:
        """Remove the role of a Proxmox VE account.

        Its sessions end. The account stays in Proxmox VE.
        """
        _check_changeable(name)
        by = g.actor

        def work(change: Change) -> None:
            if name not in accounts.roles(change.db):
                raise NotFound(f"the account {name} has no role. See `provd account list`")
            accounts.remove(change.db, name)
            message = f"{by} removed the role of the account {name}"
            change.note(NewActivity(event=Event.ACCESS_ROLE_CHANGED, message=message))

        await app_state.change(work)

    return routes


def account_views(db: Db) -> list[AccountView]:
    """Return the Proxmox VE accounts that have a role in provd, as JSON."""
    return [{"name": name, "role": role} for name, role in accounts.roles(db).items()]


def _check_changeable(name: str) -> None:
    """Raise `Invalid` unless `name` is `user@realm`, and `Conflict` for root@pam, whose role is fixed."""
    if not is_account(name):
        raise Invalid(f"{name[:70]!r} is not an account: use user@realm, for example anna@pve", "name")
    if name == ROOT:
        raise Conflict(f"{ROOT} is always an administrator")
