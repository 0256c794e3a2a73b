"""A copy counts only after it was read back, and a takeover only after it was verified."""

import io

import trio

from deploy.lab.machine.root_directory import write_file
from provd.admin.self_backup.file_format import Summary, write_copy
from provd.admin.self_backup.key import new_recovery_key, parse_recovery_key
from provd.domain.text.secrets import Secret
from provd.system import clock
from scenarios.cluster.connecting import connect, hosts_of
from scenarios.cluster.connecting import unconnected as unconnected
from scenarios.recovery.faulty_programs import faulty, held
from scenarios.self_backup.provd_backups import PATH, copies_on, lose_provd, restore, until
from scenarios.self_backup.provd_backups import protected as protected


async def test_a_node_does_not_keep_a_copy_that_its_disk_has_damaged(protected):
    world, _ = protected
    before = copies_on(world, "pve2")
    with faulty(world.nodes["pve2"].root, "cat", '""', "printf damage"):
        places = (await world.call("POST", f"{PATH}/copies"))["places"]
    problems = {place["name"]: place["problem"] for place in places}
    assert problems["pve1"] == ""
    assert "differs when it is read back" in problems["pve2"]
    assert copies_on(world, "pve2") == before


async def test_a_recovery_refuses_the_copy_of_another_cluster(protected):
    world, key = protected
    copy = io.BytesIO()
    summary = Summary(taken_at=clock.now(), cluster="other", ssh_key=b"")
    write_copy(copy, parse_recovery_key(Secret(key)), summary, {})
    headers = {"Upload-Offset": "0", "Content-Type": "application/octet-stream"}
    assert (await world.client.patch(f"{PATH}/upload", content=copy.getvalue(), headers=headers)).is_success
    refused = await restore(world, key, 409, uploaded=True, replace=True)
    assert "is for the cluster other, but provd has reached" in refused["detail"]


async def test_a_recovery_does_not_interrupt_an_operation(protected):
    world, key = protected
    spare = (await hosts_of(world))["spare"]

    async def refused(key):
        assert (
            "has to wait for the end of inspection"
            in (await restore(world, key, 409, replace=True))["detail"]
        )

    roots = [node.root for node in world.nodes.values()]
    async with trio.open_nursery() as nursery, held(roots, "cat", "*.copy") as fetching:
        nursery.start_soon(refused, key)
        await fetching()
        await world.call("POST", f"/api/hosts/{spare['id']}/inspect", expect=202)
    await refused(new_recovery_key().reveal())  # It does not even look for a copy with this key.
    assert (await world.call("GET", PATH))["recovered_at"] is None


async def obstacle(world):
    """Why the former provd is not locked out yet."""
    now = await until(world, lambda now: not now["handover_owed"] or "accepts" in now["check"]["evidence"])
    assert now["handover_owed"]
    return now["check"]["evidence"]


async def test_a_takeover_is_not_done_while_a_node_accepts_the_former_key(protected):
    world, key = protected
    [former] = [line for line in world.cluster.authorized_keys() if "provd" in line]
    write_file(world.nodes["pve2"].root / "root/.ssh/authorized_keys2", f"{former}\n", 0o600)
    await lose_provd(world)
    await connect(world)
    await restore(world, key)
    assert "pve2 still accepts the SSH key of the former provd" in await obstacle(world)


async def test_a_takeover_is_not_done_while_the_cluster_accepts_the_former_token(protected):
    world, key = protected
    [former] = world.cluster.read().tokens
    await lose_provd(world)
    await connect(world)
    # It lists no user, and removes no token.
    with faulty(world.nodes["pve1"].root, "pveum", '"user list"*|"user token remove"*', "echo []; exit"):
        await restore(world, key)
        assert f"still accepts the API token {former}" in await obstacle(world)
