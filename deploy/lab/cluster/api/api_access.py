"""/access: logins and permissions."""

import hmac
from collections.abc import Sequence
from pathlib import Path
from typing import Any

from deploy.lab.cluster.api.request import Request
from deploy.lab.cluster.commands.options import text
from deploy.lab.cluster.commands.pveum import remove_user
from deploy.lab.cluster.node import shadow
from deploy.lab.cluster.node.tickets import EVERYTHING, ROOT, ApiError
from deploy.lab.cluster.state import Account
from deploy.lab.runtime import true_time

FAILED = "authentication failure"
RECOVERY_KEY = "0123-4567-89ab-cdef"
YUBICO_OTP = "cccccbhuinjdrvtgbgbrbcikjvfckhhrgrrcchfdvnlv"


def domains(request: Request) -> Any:
    return [
        {"realm": "pam", "type": "pam", "comment": "Linux PAM standard authentication"},
        {"realm": "pve", "type": "pve", "comment": "Proxmox VE authentication server"},
        *({"realm": name, "type": kind} for name, kind in request.state.realms.items()),
    ]


def no_ticket(request: Request) -> None:
    return None


def create_ticket(request: Request) -> Any:
    """Each node has its own password for root@pam. All failures look the same."""
    optional = dict.fromkeys(("realm", "otp", "tfa-challenge", "path", "privs", "new-format"), text)
    values = request.checked({"username": text, "password": text}, optional)
    user = str(values["username"])
    password = str(values["password"])
    if "@" not in user:
        user = f"{user}@{values.get('realm', 'pam')}"
    user, account = _account(request, user)
    authority = request.view.authority
    kinds = (account.tfa or "").split()
    if "tfa-challenge" in values:
        genuine = authority.user_of(str(values["tfa-challenge"]), user) is not None
        if not genuine or not _is_second_factor(request, kinds, password):
            raise ApiError(401, FAILED)
        return _session(request, user)
    if authority.user_of(password) in (user, ROOT):  # A ticket replaces both factors.
        return _session(request, user)
    if not _has_password(request, user, account, password):
        raise ApiError(401, FAILED)
    if not kinds:
        return _session(request, user)
    return {**_base(request, user, authority.tfa_challenge(user, kinds)), "NeedTFA": 1}


def _has_password(request: Request, user: str, account: Account, password: str) -> bool:
    """A node that was installed with a hash only has root's password in /etc/shadow."""
    if account.password:
        return hmac.compare_digest(password.encode(), account.password.encode())
    root = request.state.nodes[request.view.node].root
    return user == ROOT and root is not None and shadow.accepts(Path(root), password)


def _account(request: Request, user: str) -> tuple[str, Account]:
    """An enabled account, with the name that the cluster has for it."""
    state = request.state
    if user == ROOT:
        return user, Account(password=state.nodes[request.view.node].root_password, tfa=state.tfa)
    if state.realms.get(user.rpartition("@")[2]) == "ad":
        user = next((name for name in state.accounts if name.lower() == user.lower()), user)
    account = state.accounts.get(user)
    if account is None or not account.enabled or 0 < account.expire < true_time():
        raise ApiError(401, FAILED)
    return user, account


def _is_second_factor(request: Request, kinds: Sequence[str], answer: str) -> bool:
    """A used TOTP code or recovery key has to be saved, which needs quorum."""
    codes = {"totp": request.state.totp_code, "recovery": RECOVERY_KEY, "yubico": YUBICO_OTP}
    kind, _, code = answer.partition(":")
    return kind in kinds and codes.get(kind) == code and (request.state.quorate or kind == "yubico")


def _session(request: Request, user: str) -> dict[str, Any]:
    groups = {"nodes": "Sys.", "vms": "VM.", "access": "Permissions.", "storage": "Datastore.", "dc": "Sys."}
    has = EVERYTHING if user == ROOT else ()
    cap = {group: {name: 1 for name in has if name.startswith(prefix)} for group, prefix in groups.items()}
    return {**_base(request, user, request.view.authority.ticket(user)), "cap": cap}


def _base(request: Request, user: str, ticket: str) -> dict[str, Any]:
    name = {"clustername": request.state.name} if request.state.name else {}
    token = request.view.authority.csrf_token(user)
    return {"username": user, "ticket": ticket, "CSRFPreventionToken": token, **name}


def users(request: Request) -> Any:
    """Without a privilege on /access/groups, a user sees only itself, and a token nobody."""
    state = request.state
    caller = request.caller
    sees_all = any(caller.may(privilege, "/access/groups") for privilege in ("User.Modify", "Sys.Audit"))
    accounts = dict.fromkeys((ROOT, *state.users), Account(password="")) | state.accounts
    return [
        {"userid": name, "enable": int(account.enabled), "expire": int(account.expire)}
        for name, account in sorted(accounts.items())
        if sees_all or name == caller.user
    ]


def delete_user(request: Request) -> None:
    user = request.arguments["user"]
    with request.view.cluster.edit() as state:
        if not remove_user(state, user):
            raise ApiError(500, f"delete user failed: no such user ('{user}')")


def permissions(request: Request) -> Any:
    if path := request.parameters.get("path"):
        return {path: dict.fromkeys(request.caller.privileges(path), 1)}
    return {path: dict.fromkeys(names, 1) for path, names in request.caller.privs.items() if names}


def acl(request: Request) -> Any:
    """List the paths with an ACL of the caller. A path without privileges has the role NoAccess."""
    return [{"path": path} for path in request.caller.privs if request.caller.may("Sys.Audit", "/access")]
