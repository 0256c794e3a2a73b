"""The API dismisses an unfinished step, and only that one."""

from package.web.page_lab import register
from provd.store import unfinished_steps
from provd.web.app import create_app


async def test_dismisses_one_step(parts):
    host = await register(parts, "pve1")
    for step in ("profile", "inventory"):
        await parts.app_state.change(
            lambda change, step=step: unfinished_steps.put_failure(change.db, host.id, step, "failed")
        )
    client = create_app(parts).test_client()
    path = f"/api/hosts/{host.id}/leftovers"

    assert (await client.delete(f"{path}/network", json={})).status_code == 404
    assert (await client.delete(f"{path}/profile", json={})).status_code == 204
    listed = await (await client.get(path)).get_json()
    assert [row["step"] for row in listed["leftovers"]] == ["inventory"]
