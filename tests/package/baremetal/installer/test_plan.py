"""Precedence: options of the host, its server type, the defaults."""

from datetime import UTC, datetime
from pathlib import Path

import pytest
from attrs import evolve

from provd.baremetal.installer.plan import make_plan
from provd.config.provisioning import load_config
from provd.config.server_types import ServerType
from provd.domain.errors import Invalid
from provd.domain.hosts import Host, HostId, HostOptions, Mac
from provd.domain.lifecycle import State

CONFIG = load_config(Path(__file__).parents[4] / "deploy" / "examples" / "provisioning.yaml", {})
NOW = datetime(2026, 11, 22, tzinfo=UTC)
PLAIN = ServerType(
    key="nuc", display_name="NUC", boot_disk="/dev/nvme0n1", management_nic="enp2s0", hostname_prefix="nuc"
)
MIRROR = evolve(PLAIN, filesystem="zfs", raid="raid1", disks=("/dev/nvme0n1", "/dev/nvme1n1"))


def host(**options: object) -> Host:
    return Host(
        id=HostId(1),
        hostname="nuc1",
        mac=Mac("02:00:00:00:00:01"),
        server_type="nuc",
        options=HostOptions(**options),  # type: ignore[arg-type]  # by name, as the tests need them
        state=State.REGISTERED,
        state_since=NOW,
        registered_at=NOW,
    )


def test_precedence_of_options() -> None:
    """For each field separately."""
    typed = evolve(PLAIN, timezone="Europe/Berlin", keyboard="de")
    plan = make_plan(CONFIG, typed, host(keyboard="fr"))
    assert plan.keyboard == "fr"
    assert plan.timezone == "Europe/Berlin"
    assert plan.country == CONFIG.install.country
    assert plan.disks == ("/dev/nvme0n1",)
    assert plan.management_nic == "enp2s0"


def test_ignores_an_inherited_raid_for_another_file_system() -> None:
    """A host with ext4 on one disk can have a server type with a mirror."""
    plan = make_plan(CONFIG, MIRROR, host(filesystem="ext4", disks=("/dev/nvme0n1",)))
    assert plan.filesystem == "ext4"
    assert plan.raid is None


@pytest.mark.parametrize(
    "options",
    [{"raid": "raid1"}, {"filesystem": "zfs", "raid": "raid1"}, {"disks": ("/dev/sda", "/dev/sdb")}],
)
def test_rejects_invalid_combinations(options: dict[str, object]) -> None:
    """A RAID without its file system, a mirror with one disk, ext4 on two disks."""
    with pytest.raises(Invalid):
        make_plan(CONFIG, PLAIN, host(**options))
