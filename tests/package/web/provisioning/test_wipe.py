"""The pages of a wipe. `tests/scenarios/rebuild/test_wipe.py` has the requests."""

from attrs import evolve

from package.web.commands import open_commands
from package.web.page_lab import EVIL, Page, html, register
from provd.cli.provisioning import wipe as commands
from provd.domain.activity import Event, Level, NewActivity
from provd.domain.baremetal.identity import Identity
from provd.domain.baremetal.wipe import DiskState, Wipe, WipedDisk
from provd.domain.errors import Reason
from provd.domain.operations import Kind, Operation, Outcome
from provd.parts import Parts
from provd.store import hosts, operations
from provd.store.baremetal import wipes
from provd.store.host_changes import Change

KNOWN = WipedDisk(names=("WX1",), device="/dev/sda", model=EVIL, serial="WX1", state=DiskState.WAITING)
NEW = evolve(KNOWN, names=("WX2",), device="/dev/sdb", serial="WX2", state=DiskState.UNDECIDED)
MACHINE = Identity(serials=(EVIL,), product=EVIL)


async def test_the_pages_of_a_wipe(parts: Parts) -> None:
    """First the choice of disks, then progress, certificate and links to it."""
    host = await register(parts, "pve1")

    def begin(change: Change) -> Operation:
        operation = operations.open_(change.db, host, Kind.WIPE, "a test", change.at)
        wipes.put(change.db, operation.id, Wipe(disks=(KNOWN, NEW), machine=MACHINE, boot="1"))
        return operation

    operation = await parts.app_state.change(begin)

    async def page(path: str) -> str:
        text = await html(parts, path)
        assert EVIL not in text
        return text

    waiting = await page(f"/ops/{operation.id}")
    assert 'id="disks-form"' in waiting
    assert 'value="WX1" checked' in waiting
    assert 'value="WX2">' in waiting
    assert "Select the disks to erase" in await page("/")
    assert "/certificate" not in waiting + await page(f"/hosts/{host.id}")

    def erase(change: Change) -> None:
        erased = KNOWN.after(DiskState.ERASED, 100, "overwrite", change.at)
        wipe = Wipe(disks=(erased, evolve(NEW, state=DiskState.KEPT)), machine=MACHINE, ordered_at=change.at)
        wipes.put(change.db, operation.id, wipe)

    await parts.app_state.change(erase)
    link = f"/ops/{operation.id}/certificate"
    for path in (f"/ops/{operation.id}", f"/hosts/{host.id}", "/"):
        assert link in await page(path), path
    certificate = await page(link)
    assert "were read back as zeros" in certificate
    assert "Not selected" in certificate


async def test_a_cancelled_wipe_names_what_is_lost(parts: Parts) -> None:
    """Not that nothing was erased before the disks were selected."""
    host = await register(parts, "pve1")

    def cancel(change: Change) -> Operation:
        operation = operations.open_(change.db, host, Kind.WIPE, "a test", change.at)
        disk = evolve(KNOWN, model="Disk", state=DiskState.ERASING, percent=40)
        wipes.put(change.db, operation.id, Wipe(disks=(disk,), machine=MACHINE, ordered_at=change.at))
        undecided = NewActivity(
            event=Event.WIPE_UNDECIDED,
            message="Nothing is erased until then",
            level=Level.WARNING,
            operation_id=operation.id,
        )
        change.note(undecided)
        operations.close(change.db, operation.id, Outcome.CANCELLED, Reason("cancelled"), change.at)
        return operation

    operation = await parts.app_state.change(cancel)
    page = Page(await html(parts, f"/ops/{operation.id}"))
    assert "Partly erased, so its data is lost: /dev/sda (Disk, serial WX1)." in page.text
    assert "Partly erased 40%" in page.text
    assert "progress" not in [tag for tag, _ in page.elements]
    assert "Nothing is erased until then" not in page.text.partition("Steps")[0]
    assert "Partly erased" in await html(parts, f"/ops/{operation.id}/certificate")


async def test_a_name_finds_the_certificate_of_a_removed_host_but_not_for_its_successor(parts: Parts) -> None:
    host = await register(parts, "pve1")

    def erase_and_remove(change: Change) -> None:
        operation = operations.open_(change.db, host, Kind.WIPE, "a test", change.at)
        erased = KNOWN.after(DiskState.ERASED, 100, "overwrite", change.at)
        wipes.put(change.db, operation.id, Wipe(disks=(erased,), machine=MACHINE, ordered_at=change.at))
        operations.close(change.db, operation.id, Outcome.DONE, Reason(""), change.at)
        hosts.remove(change.db, host.id)

    await parts.app_state.change(erase_and_remove)
    async with open_commands(parts) as run:
        assert "WX1" in (await run(commands.certificate, "PVE1")).output
        assert "Host pve2 not found" in (await run(commands.certificate, "pve2")).output
        await register(parts, "pve1", 2)
        refused = await run(commands.certificate, "pve1")
        assert refused.exit_code == 1
        assert "`provd operation certificate 1`" in refused.output
        assert "WX1" in (await run(commands.certificate, "1")).output
