"""A half-restored system that is in use gets its present settings back, and what it has never got."""

import os

import pytest
from attrs import evolve

from provd.host_os.restore.still_missing import with_missing

LATER = 4_000_000_000


@pytest.mark.parametrize("is_rewritten", [False, True])
async def test_only_what_never_came_back_is_taken_from_the_old_system(old, new, install, is_rewritten):
    for name in ("deleted", "never"):
        old.add(f"etc/cron.d/{name}", "old\n")
    old.add("run/packages", "htop\nrare\n")
    plan = await old.plan()
    await new.restore(plan)
    (new.root / "etc/cron.d/never").unlink()
    new.put("run/packages", "htop\n")
    missing = await new.differences(plan)
    assert missing == {"packages": ["rare"], "files": ["/etc/cron.d/never"]}
    (new.root / "etc/cron.d/deleted").unlink()
    new.add("etc/cron.d/added", "new\n")
    new.put("run/packages", "iperf3\n")
    if is_rewritten:
        new.add("etc/cron.d/never", "new\n")
        os.utime(new.root / "etc/cron.d/never", (LATER + 1, LATER + 1))

    system = with_missing((await new.plan()).old, plan.old, missing, LATER)
    third = install("third")
    await third.restore(evolve(plan, old=system))

    jobs = {file.name: file.read_text() for file in (third.root / "etc/cron.d").iterdir()}
    assert jobs == {"added": "new\n", "never": "new\n" if is_rewritten else "old\n"}
    assert sorted(third.read("run/packages").split()) == ["iperf3", "rare"]


@pytest.mark.parametrize(
    "missing", [{"ZFS pools": ["tank"]}, {"files": ["/etc/a.conf.dpkg-old"]}, {"files": ["/etc/passwd"]}]
)
async def test_other_differences_need_the_whole_old_system(old, new, missing):
    assert with_missing((await new.plan()).old, (await old.plan()).old, missing, 0) is None
