"""No page shows a button that the visitor's role cannot use."""

from datetime import timedelta

import pytest

from package.web.page_lab import Page, active, get, host_in, plan_steps
from package.web.stored_cluster import open_cluster, see
from provd.domain.lifecycle import State
from provd.domain.roles import Role
from provd.store import operations
from provd.store.cluster import rejoins
from provd.store.database import now
from provd.web.http import auth

PAGES = ("/", "/add", "/updates", "/recovery", "/cluster", "/images", "/doctor", "/hosts/join")
ONLY_READ = {
    "Keyboard shortcuts",
    "Sign out",
    "Activity",
    "Apply",
    "Filter",
    "Copy",
    "Load all",
    "Wrap",
    "Time since start",
    "Full screen",
}


class Shown(Page):
    def __init__(self, source: str) -> None:
        self.buttons: set[str] = set()
        super().__init__(source)

    def handle_data(self, data: str) -> None:
        is_hidden = any(tag == "dialog" or "hidden" in attributes for tag, attributes in self.inside)
        if self.inside and self.inside[-1][0] == "button" and not is_hidden:
            self.buttons.add(data.strip())


async def buttons(parts, role, paths):
    token = await auth.create_token(parts.app_state, role, by="a test", role=role)
    found = set()
    for path in paths:
        response = await get(parts, path, Authorization=f"Bearer {token.reveal()}")
        assert response.status_code == 200, path
        found |= Shown(await response.get_data(as_text=True)).buttons
    return found - ONLY_READ


@pytest.mark.parametrize(("nodes", "is_paused"), [(0, False), (3, True)])
async def test_each_role_sees_only_its_buttons(tmp_path, nodes, is_paused):
    async with open_cluster(tmp_path, nodes, auth="on") as parts:
        if nodes:
            await see(parts, dead=["pve3"])
        hosts = [await host_in(parts, state, f"host{n}", n) for n, state in enumerate(State, start=10)]
        waiting = next(
            one for one in active(parts) if parts.app_state.host(one.host_id).state is State.PXE_READY
        )
        await parts.app_state.change(lambda change: plan_steps(change, waiting, State.PXE_READY))
        [failed] = [host for host in hosts if host.state is State.FAILED]
        [last] = parts.store.read(lambda db: operations.latest_of_each(db, 1, (failed.id,)))[failed.id]
        key = operations.SealedKey(public_line="ssh-ed25519 AAAA", sealed=b"sealed")
        retry = rejoins.Retry(operation_id=last.id, key=key, expires_at=now() + timedelta(hours=1))
        await parts.store.write(lambda db: rejoins.put(db, failed.id, retry))
        if is_paused:
            await parts.store.write(lambda db: operations.pause_active(db, "a backup was restored"))
        paths = [
            *PAGES,
            f"/hosts/{hosts[0].id}/add",
            *(f"/hosts/{number + 1}" for number in range(hosts[-1].id)),
            *(f"/ops/{operation.id}" for operation in parts.store.read(lambda db: operations.latest(db, 10))),
        ]
        viewer, operator, admin = [await buttons(parts, role, paths) for role in Role]
    assert viewer == set()
    assert ("Resume and erase" if is_paused else "Check the hosts…") in operator
    assert {"Finish the setup…", "Test installation…"} <= operator
    assert "Upload a file…" in admin - operator
    assert ("Disconnect…" in admin - operator) is bool(nodes)
