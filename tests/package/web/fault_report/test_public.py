"""The public report: which operation it takes, and that nothing private gets into it."""

import pytest
from attrs import evolve

from package.web.page_lab import get, host_in, html
from provd.domain.baremetal.hardware import Hardware
from provd.domain.baremetal.identity import Identity
from provd.domain.lifecycle import State
from provd.store import images
from provd.store.baremetal import hardware, identities
from provd.store.database import now


async def report(parts, query=""):
    text = await html(parts, f"/api/report?public=true{query}")
    return dict(line.split(": ", 1) for line in text.splitlines())


async def model_in_report(parts, product):
    host = await host_in(parts, State.READY)
    machine = Identity(serials=("G6AN0011",))

    def write(db):
        hardware.keep(db, host.id, Hardware(identity="", product=product, installer=(9, 2), links=()), now())
        identities.update(db, host.id, lambda identity: evolve(identity, known=machine))

    await parts.store.write(write)
    return (await report(parts))["Model"]


async def test_it_always_has_the_same_fields(parts):
    empty = await report(parts)
    await host_in(parts, State.FAILED)
    assert list(await report(parts)) == list(empty)


async def test_a_success_after_a_failure_is_reported_with_both(parts):
    await host_in(parts, State.FAILED, "pve1", 1)
    await host_in(parts, State.READY, "pve2", 2)
    fields = await report(parts)
    assert fields["Operation"] == "rebuild done"
    assert fields["Recent operations"] == "1 × rebuild done, 1 × rebuild failed"
    assert (await report(parts, "&operation=pve1"))["Operation"] == "rebuild failed"
    assert (await get(parts, "/api/report?public=true&operation=9")).status_code == 404


async def test_an_error_is_not_quoted(parts, monkeypatch):
    await host_in(parts, State.READY)
    monkeypatch.setattr(images, "everything", lambda db: db.execute("SELECT * FROM pve1"))
    assert (await report(parts))["Installer"] == "unknown"


@pytest.mark.parametrize(
    "product",
    [
        "NUC13ANHi5",
        "ANRPL357.0027.2023.0607.1754",
        "Standard PC (Q35 + ICH9, 2009)",
        "Intel(R) Core(TM) i5-8500T CPU @ 2.10GHz",
    ],
)
async def test_it_has_the_model(parts, product):
    assert await model_in_report(parts, product) == product


@pytest.mark.parametrize(
    "product",
    [
        "PVE1 in the attic",
        "NUC g6an0011",
        "NUC 192.168.1.4",
        "NUC 02:00:00:00:01:1e",
        "9f1c2b00-5d3a-4c86-9be1-02000000011e",
        "lab.example.org",
        "NUC\nNodes: 3",
    ],
)
async def test_a_model_that_identifies_anything_is_withheld(parts, product):
    assert await model_in_report(parts, product) == "withheld"
