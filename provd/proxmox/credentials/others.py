"""Finds and removes what another provd has in the cluster: its user, its tokens and its SSH key."""

import re
from collections.abc import Mapping, Sequence

from attrs import frozen

from provd.domain.errors import ClusterFailed
from provd.proxmox.credentials import commands
from provd.proxmox.credentials.files import ClusterCredentials
from provd.proxmox.ssh.key_removal import remove_key_command
from provd.system.ssh.ssh_client import Session

_USER = r"provd(?:-[0-9a-f]{8})?@pve"
_KEY = re.compile(
    rf"ssh-ed25519 ([A-Za-z0-9+/]{{68}}) (provd|provd for [\w-]+|provd in container \d+|{_USER})$",
    re.MULTILINE,
)
"""Matches an SSH key with a comment that provd, its script for a container or its manual uses."""


@frozen(kw_only=True)
class OtherCredentials:
    """The users, API tokens and SSH keys that other installations of provd have in the cluster."""

    users: Sequence[str]
    tokens: Sequence[str]
    """The tokens of users that stay."""
    keys: Mapping[str, str]
    """The comment of each key, by its Base64."""

    @property
    def names(self) -> list[str]:
        """A phrase for each user, token and key, for messages."""
        return [
            *(f"the user {user}" for user in self.users),
            *(f"the API token {token}" for token in self.tokens),
            *(f'the SSH key "{comment}"' for comment in self.keys.values()),
        ]


async def find_other_credentials(session: Session, own: ClusterCredentials) -> OtherCredentials:
    """List the users, API tokens and SSH keys of other installations of provd. Raises `OutsideFailed`."""
    user, stem = (own.token.user, own.token.stem) if own.token else ("", "")
    done = await session.run(commands.list_access_command(user))
    if done.exit_status != 0:
        raise ClusterFailed(f"{session.peer} could not list users and keys: {done.last_lines}")
    users = re.findall(rf'"userid": *"({_USER})"', done.stdout)
    if user in users and "unread tokens" in done.stdout.splitlines():
        raise ClusterFailed(f"{session.peer} could not list the tokens of {user}")
    # Each provd in a container has a token of the same user.
    ids = re.findall(r"^token (\S+)$", done.stdout, re.MULTILINE) if re.fullmatch(_USER, user) else []
    return OtherCredentials(
        users=[name for name in users if name != user],
        tokens=[f"{user}!{name}" for name in ids if name != stem and not name.startswith(f"{stem}-")],
        keys={body: name for body, name in _KEY.findall(done.stdout) if not own.key or body != own.key.body},
    )


async def remove_other_credentials(
    session: Session, others: OtherCredentials, own: ClusterCredentials
) -> None:
    """Remove these users, tokens and keys, and verify that the cluster lists no other provd.

    Raises `OutsideFailed`.
    """
    errors = [
        (await session.run(command)).last_lines
        for command in (
            *map(commands.remove_token_command, others.tokens),
            *map(commands.remove_user_command, others.users),
            *map(remove_key_command, others.keys),
        )
    ]
    if left := (await find_other_credentials(session, own)).names:
        raise ClusterFailed(f"the cluster still has {', '.join(left)}", evidence=filter(None, errors))
