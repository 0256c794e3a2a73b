"""An import in the event loop delays every DHCP and TFTP reply."""

import re
from functools import partial
from importlib.metadata import packages_distributions
from operator import itemgetter
from pathlib import Path

import pytest

from support.import_watch import MARK

pytestmark = pytest.mark.real
ROOT = Path(__file__).parents[3]


async def test_the_event_loop_imports_no_library_while_a_machine_boots(world):
    await world.start(PROVD_EXTENSION="support.import_watch", PYTHONPATH=f"{ROOT}:{ROOT}/tests")
    at_start = len(world.log.read_text())
    _, operation = await world.whole_rebuild(world.machine())
    assert operation["outcome"] == "done"
    await world.client.get("/ipxe/3c:ec:ef:00:00:01")
    found = await world.when(partial(world.call, "GET", "/api/sightings"), itemgetter("sightings"))
    assert found["sightings"][0]["vendor"]
    for path in ("/", "/add", f"/ops/{operation['id']}", "/metrics"):
        (await world.client.get(path)).raise_for_status()
    packages = set(re.findall(rf"{MARK} (\w+)", world.log.read_text()[at_start:]))
    assert "encodings" in packages  # Python loads its small codecs at their first use.
    assert packages.isdisjoint({"provd", *packages_distributions()})
