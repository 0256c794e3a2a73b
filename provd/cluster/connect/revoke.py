"""Removes provd's API token and SSH key from a cluster, and verifies that the cluster refuses both."""

from attrs import frozen

from provd.cluster.api.member import LoginRefused, Member
from provd.cluster.credentials import commands
from provd.cluster.credentials.api_token import ApiToken
from provd.cluster.ssh.key_removal import remove_key_command
from provd.cluster.ssh.member_keys import MemberKeys
from provd.config.provisioning import SshSection
from provd.domain.errors import ClusterFailed
from provd.store.cluster.members import RememberedMember
from provd.system.http_client import open_client
from provd.system.keys import KeyPair
from provd.system.ssh import AuthRefused, connect


def user_remains(user: str) -> str:
    return f"The user {user} and its API token may remain: run `pveum user delete {user}` on a member"


def key_remains(key: KeyPair) -> str:
    return f"provd's SSH key may remain: delete the line that ends with `{key.comment}` in {commands.KEYS}"


@frozen(kw_only=True, eq=False)
class Revocation:
    key: KeyPair
    token: ApiToken
    ssh: SshSection
    api_port: int
    member_keys: MemberKeys

    @property
    def user(self) -> str:
        return self.token.user

    async def run(self, member: RememberedMember) -> None:
        """The key goes last, so that a failed attempt can be repeated.

        Raises `ClusterFailed` and `SshFailed`. The caller sets the deadline.
        """
        host_keys = await self.member_keys.of(member)
        login = (member.address, self.ssh.port, self.ssh.user, self.key, host_keys)
        async with connect(*login) as session:
            done = await session.run(commands.remove_user_command(self.user))
            if await self._accepts_token(member):
                raise ClusterFailed(f"{member.name} did not delete the user {self.user}: {done.last_lines}")
            done = await session.run(remove_key_command(self.key.body))
        if done.exit_status != 0:
            raise ClusterFailed(f"{member.name} did not remove provd's SSH key: {done.last_lines}")
        try:
            async with connect(*login):
                raise ClusterFailed(f"{member.name} still accepts provd's SSH key")
        except AuthRefused:
            return

    async def _accepts_token(self, member: RememberedMember) -> bool:
        async with open_client(fingerprint=member.fingerprint) as client:
            try:
                await Member.at(member.address, self.api_port, client).use_token(self.token)
            except LoginRefused:
                return False
        return True
