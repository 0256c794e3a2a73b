"""`pveum`: users, their tokens and their role. Only what provd uses (pve-access-control 9.1)."""

import json
import re
import sys
import uuid

from deploy.lab.cluster.node.machine import Machine
from deploy.lab.cluster.node.tickets import Authority
from deploy.lab.cluster.services import adopt_standalone_node, cluster_of
from deploy.lab.cluster.state import Account, ClusterState, Token
from deploy.lab.runtime import true_time

ROLES = {
    "PVEAuditor": ["Datastore.Audit", "Mapping.Audit", "Pool.Audit", "Sys.Audit", "VM.Audit"],
    "NoAccess": [],
}
"""The supported privileges of some roles."""


def pveum(machine: Machine, words: list[str]) -> int:
    adopt_standalone_node(machine)
    with cluster_of(machine).edit() as state:
        match words:
            case ["user", "list", "--output-format", "json"]:
                return _print([{"userid": name} for name in ("root@pam", *state.users)])
            case ["user", "token", "list", user, "--output-format", "json"]:
                names = (name.partition("!") for name in state.tokens)
                return _print([{"tokenid": name} for owner, _, name in names if owner == user])
        if true_time() < state.read_only_until or not state.quorate:
            return _die("cfs-lock 'file-user_cfg' error: no quorum!")
        match words:
            case ["user", "delete", user]:
                if not remove_user(state, user):
                    return _die(f"delete user failed: no such user ('{user}')")
            case ["user", "token", "remove", user, name]:
                if state.tokens.pop(f"{user}!{name}", None) is None:
                    return _die(f"no such token '{name}' for user '{user}'")
            case ["user", "add", user, "--comment", _]:
                if user in state.users:
                    return _die(f"create user failed: user '{user}' already exists")
                state.users[user] = {}
            case ["user", "modify", user, "--enable", enable, "--expire", until]:
                if user not in state.users:
                    return _die(f"update user failed: no such user ('{user}')")
                account = state.accounts.setdefault(user, Account(password=""))
                account.enabled = enable == "1"
                account.expire = int(until)
            case ["acl", "modify", path, "--users", user, "--roles", role]:
                if user not in state.users:
                    return _die(f"user '{user}' does not exist")
                state.users[user][path] = ROLES[role]
            case ["acl", "modify" | "delete" as verb, path, "--tokens", token, "--roles", role]:
                if token not in state.tokens:
                    return _die(f"ACL update failed: no such token '{token}'")
                state.tokens[token].privs = {path: ROLES[role]} if verb == "modify" else {}
            case ["user", "token", "add", user, name, "--privsep", "1", *more, "--output-format", "json"]:
                expire = int(more[1]) if more[:1] == ["--expire"] else 0
                return _add_token(state, user, name, expire, _policy(machine))
            case _:
                return _die(f"the simulated pveum does not support: {' '.join(words)}")
    return 0


def ticket_script(machine: Machine, words: list[str]) -> int:
    """A Perl script that calls `assemble_ticket`, which only reads /etc/pve."""
    print(Authority(machine.pve, cluster_of(machine).read()).ticket(words[-1]))
    return 0


def _policy(machine: Machine) -> dict[str, str]:
    """`token-policy` of Proxmox VE 9.3."""
    file = machine.pve / "datacenter.cfg"
    found = re.search(r"^token-policy: *(\S+)", file.read_text() if file.exists() else "", re.MULTILINE)
    return dict(pair.split("=") for pair in found[1].split(",")) if found else {}


def _add_token(state: ClusterState, user: str, name: str, expire: int, policy: dict[str, str]) -> int:
    """A separated token has no privileges until it gets its own."""
    token = f"{user}!{name}"
    most = int(policy.get("max-lifetime", 0))
    if token in state.tokens:
        return _die("400 Parameter verification failed.\ntokenid: Token already exists.")
    if not expire and (most or policy.get("require-expiry") == "1"):
        return _die("the datacenter token policy requires an expiration date")
    if most and expire > true_time() + most:
        return _die(f"the expiration date exceeds the maximum token lifetime of {most} seconds")
    state.tokens[token] = Token(secret=str(uuid.uuid4()), expire=expire)
    return _print({"full-tokenid": token, "info": {"privsep": "1"}, "value": state.tokens[token].secret})


def _print(value: object) -> int:
    print(json.dumps(value, separators=(",", ":")))
    return 0


def remove_user(state: ClusterState, user: str) -> bool:
    """Remove a user and its tokens. Returns whether it existed."""
    if state.users.pop(user, None) is None:
        return False
    state.accounts.pop(user, None)
    for name in [name for name in state.tokens if name.startswith(f"{user}!")]:
        del state.tokens[name]
    return True


def _die(message: str) -> int:
    sys.stderr.write(f"{message}\n")
    return 255
