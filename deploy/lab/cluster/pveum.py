"""`pveum`: users, their tokens and their role. Only what provd uses (pve-access-control 9.1)."""

import json
import sys
import time
import uuid

from deploy.lab.cluster.machine import Machine
from deploy.lab.cluster.services import cluster_of
from deploy.lab.cluster.state import ClusterState, Token

ROLES = {"PVEAuditor": ["Datastore.Audit", "Sys.Audit", "VM.Audit"]}
"""The supported privileges of some roles."""


def pveum(machine: Machine, words: list[str]) -> int:
    with cluster_of(machine).edit() as state:
        if time.time() < state.read_only_until:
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
            case ["acl", "modify", path, "--users", user, "--roles", role]:
                if user not in state.users:
                    return _die(f"user '{user}' does not exist")
                state.users[user][path] = ROLES[role]
            case ["user", "token", "add", user, name, "--privsep", "0", "--output-format", "json"]:
                token = f"{user}!{name}"
                if token in state.tokens:
                    return _die("400 Parameter verification failed.\ntokenid: Token already exists.")
                state.tokens[token] = Token(secret=str(uuid.uuid4()), privs=state.users[user])
                value = state.tokens[token].secret
                print(json.dumps({"full-tokenid": token, "info": {"privsep": "0"}, "value": value}))
            case _:
                return _die(f"the simulated pveum does not support: {' '.join(words)}")
    return 0


def remove_user(state: ClusterState, user: str) -> bool:
    """With its tokens. Returns whether it existed."""
    if state.users.pop(user, None) is None:
        return False
    for name in [name for name in state.tokens if name.startswith(f"{user}!")]:
        del state.tokens[name]
    return True


def _die(message: str) -> int:
    sys.stderr.write(f"{message}\n")
    return 255
