"""The list of users, by which provd ends the sessions of accounts."""

import pytest

from components.contract.own_token import with_token
from provd.domain.errors import ClusterFailed
from provd.proxmox.credentials import commands
from provd.proxmox.read.cluster.users import USERS, login_refusal, read_users
from provd.store.database import now

ANNA = "anna-contract@pve"


async def test_the_token_sees_that_an_account_is_disabled_expired_or_deleted(pve, scratch):
    node = pve.nodes[0]
    api = await with_token(pve, scratch)
    scratch.afterwards(node.run, commands.remove_user_command(ANNA))
    for command, refusal in (
        (f"add {ANNA} --comment contract", ""),
        (f"modify {ANNA} --enable 0 --expire 0", "is disabled"),
        (f"modify {ANNA} --enable 1 --expire 1", "has expired"),
        (f"modify {ANNA} --enable 1 --expire {int(now().timestamp()) + 3600}", ""),
        (f"delete {ANNA}", "no longer exists"),
    ):
        await node.output(f"pveum user {command}")
        assert login_refusal((await read_users(api)).get(ANNA), now()) == refusal, command


async def test_a_token_without_the_privilege_gets_an_empty_list_instead_of_an_error(pve, scratch):
    api = await with_token(pve, scratch)
    await pve.nodes[0].output(f"pveum acl delete / --tokens '{api.user}' --roles PVEAuditor")
    assert await api.get(USERS) == []
    with pytest.raises(ClusterFailed, match="cannot see all accounts"):
        await read_users(api)
