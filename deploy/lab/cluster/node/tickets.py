"""Authentication and privileges: tickets, CSRF tokens and API tokens.

Messages and order follow PVE::HTTPServer and PVE::AccessControl of PVE 8.1 to 9.2.
"""

import base64
import hashlib
import hmac
import json
import re
from collections.abc import Mapping, Sequence
from pathlib import Path
from urllib.parse import quote, unquote

from attrs import frozen

from deploy.lab.cluster.state import ClusterState
from deploy.lab.runtime import true_time

ROOT = "root@pam"
EVERYTHING = (
    "Datastore.Audit",
    "Mapping.Audit",
    "Permissions.Modify",
    "Pool.Audit",
    "Sys.Audit",
    "Sys.Console",
    "Sys.Modify",
    "Sys.PowerMgmt",
    "VM.Audit",
)
TICKET = re.compile(r"(PVE:([^:]+):([0-9A-F]{8}))::(\S+)")


class ApiError(Exception):
    """An error response: status, message (its first line is the reason phrase), and details."""

    def __init__(self, status: int, message: str, errors: dict[str, str] | None = None) -> None:
        super().__init__(message)
        self.status = status
        self.errors = errors


@frozen
class Caller:
    user: str
    privs: Mapping[str, list[str]]  # by ACL path
    is_token: bool = False

    def privileges(self, path: str) -> list[str]:
        """The privileges set at `path` or its nearest parent."""
        while path not in self.privs and path != "/":
            path = path.rpartition("/")[0] or "/"
        return self.privs.get(path, [])

    def may(self, privilege: str, path: str = "/") -> bool:
        return privilege in self.privileges(path)


class Authority:
    """Signs and verifies tickets with the secret in /etc/pve. A join replaces it, so old tickets become
    invalid."""

    def __init__(self, pve: Path, state: ClusterState) -> None:
        self._secret = (pve / "priv" / "authkey.key").read_bytes()
        self._state = state

    def ticket(self, user: str) -> str:
        return self._signed(f"PVE:{user}:{int(true_time()):08X}")

    def tfa_challenge(self, user: str, kinds: Sequence[str]) -> str:
        """The ticket after the first factor, which is only valid for the second one of this user."""
        offer = json.dumps(
            {kind: [0] if kind == "recovery" else True for kind in kinds}, separators=(",", ":")
        )
        text = f"PVE:!tfa!{quote(offer, safe='')}:{int(true_time()):08X}"
        return f"{text}::{self._signature(text + user)}"

    def csrf_token(self, user: str) -> str:
        stamp = f"{int(true_time()):08X}"
        return f"{stamp}:{self._signature(f'{stamp}:{user}')}"

    def user_of(self, ticket: str, challenged: str = "") -> str | None:
        """None for an expired or forged ticket, or one from before a join. A challenge needs its user."""
        found = TICKET.fullmatch(ticket)
        if found is None or not _same(found[4], self._signature(found[1] + challenged)):
            return None
        return found[2] if self._is_fresh(found[3]) else None

    def csrf_is_good(self, token: str, user: str) -> bool:
        stamp, _, signature = token.partition(":")
        good = _same(signature, self._signature(f"{stamp}:{user}"))
        return good and self._is_fresh(stamp)

    def _is_fresh(self, stamp: str) -> bool:
        return -300 < true_time() - int(stamp, 16) < self._state.timings.ticket_lifetime

    def _signed(self, text: str) -> str:
        return f"{text}::{self._signature(text)}"

    def _signature(self, text: str) -> str:
        return base64.b64encode(hmac.digest(self._secret, text.encode(), hashlib.sha256)).decode()


def authenticate(
    state: ClusterState, authority: Authority, method: str, headers: Mapping[str, str]
) -> Caller:
    """Raises `ApiError` 401 for unknown users."""
    token = token_in(headers)
    if token is not None:
        return _token_caller(state, token)
    ticket = _ticket_in(headers)
    if ticket is None:
        raise ApiError(401, "No ticket")
    user = authority.user_of(ticket)
    if user is None:
        raise _failed(state, "permission denied - invalid PVE ticket")
    if method != "GET" and not authority.csrf_is_good(headers.get("csrfpreventiontoken", ""), user):
        raise ApiError(401, "Permission denied - invalid csrf token")
    return Caller(user, {"/": list(EVERYTHING)} if user == ROOT else state.users.get(user, {}))


def token_in(headers: Mapping[str, str]) -> str | None:
    """The API token `USER@REALM!ID=SECRET`, unless there is a cookie, which has priority."""
    found = re.fullmatch(r"PVEAPIToken[= ](.*)", headers.get("authorization", ""))
    return found[1] if found and _ticket_in(headers) is None else None


def _ticket_in(headers: Mapping[str, str]) -> str | None:
    for text in (headers.get("cookie", ""), headers.get("authorization", "")):
        found = re.search(r"(?:^|[;\s])PVEAuthCookie=([^;]*)", text)
        if found:
            return unquote(found[1])
    return None


def _token_caller(state: ClusterState, text: str) -> Caller:
    name, _, secret = text.partition("=")
    token = state.tokens.get(name)
    if token is None:
        user, _, short = name.rpartition("!")
        raise _failed(state, f"no such token '{short}' for user '{user}'")
    if token.expire and token.expire < true_time():
        raise _failed(state, f"token '{name.rpartition('!')[2]}' access expired")
    if not _same(secret, token.secret):
        raise _failed(state, "invalid token value!")
    owner = state.users.get(name.partition("!")[0], {})
    no_access: dict[str, list[str]] = {path: [] for path, names in owner.items() if not names}
    return Caller(name, token.privs | no_access, is_token=True)


def _failed(state: ClusterState, detail: str) -> ApiError:
    return ApiError(401, "Authentication failed!" if state.release.uniform_401 else detail)


def _same(one: str, other: str) -> bool:
    return hmac.compare_digest(one.encode(), other.encode())
