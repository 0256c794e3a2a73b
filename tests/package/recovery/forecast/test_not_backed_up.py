"""Data that is no disk of its guest. The rules read keys, so a container stands for a virtual machine."""

from package.recovery.forecast.device_nodes import JOB, look_at
from package.recovery.forecast.device_nodes import home as home
from package.recovery.forecast.forecast_lab import gaps, ways
from package.recovery.forecast.forecast_lab import lab as lab
from provd.domain.recovery.forecast.expendable import Mark, has_ended
from provd.domain.recovery.forecast.gaps import gaps_of, risk_of


def reads(home):
    return sum("usb_disk" in command for command in home.commands)


async def test_only_devices_with_disks_count(home):
    kept = ["data_disk", "nothing"]
    expected = {
        "hostpci0: 0000:01:00,pcie=1": [],
        "hostpci1: mapping=nic": [],
        "hostpci2: mapping=hba": kept,
        "hostpci3: host=02:00.0;04:00.0": kept,
        "hostpci4: 05:00": ["data_disk", "unknown"],
        "usb0: host=1-2.1,usb3=1": kept,
        "usb1: host=0x0BC2:0xAB08": kept,
        "usb2: mapping=disk": kept,
        "usb3: host=0bc2:ab02": [],
        "virtiofs0: photos,cache=auto": kept,
        "dev0: /dev/zvol/tank/raw": kept,
        "dev1: /dev/ttyUSB0": [],
        "args: -drive file=/dev/pve/raw,if=none": ["nothing"] * 2,
    }
    found = await look_at(home, *expected)
    volumes = [volume for scenario in found.scenarios for volume in scenario.guests[0].volumes]
    origins = {
        line: [volume.origin for volume in volumes if line.startswith(f"{volume.key}:")] for line in expected
    }
    assert origins == expected
    assert ("outside", "", "loss", (100,)) in gaps(found)
    assert reads(home) == 1


async def test_no_node_is_asked_without_need(home):
    home.guest(100, "usb0: spice", on="nas")
    assert ways(await home.observe()) == ["rescue shared"] * 2
    assert reads(home) == 0


async def test_a_failed_read_is_unknown(home):
    home.nodes["pve3"].put("sys/bus/pci/devices/0000:03:00.0/class", "")
    found = await look_at(home, "hostpci0: 03:00")
    assert ways(found) == ["rescue backup:5 unknown unknown"] * 2
    assert {(gap[0], gap[2]) for gap in gaps(found)} == {("unseen", "unknown")}
    mark = Mark(vmid=100, name="ct100", identity="ct100", key="hostpci0", volume="disks", by="", at=found.at)
    assert not has_ended(mark, [found], [100])


async def test_excluded_paths_are_lost_until_the_next_steps_are_taken(home):
    node = home.nodes["pve3"]
    conf = node.put("etc/vzdump.conf", '#exclude-path: /a\nexclude-path: "/my photos" /var/log/?* *.tmp\n')
    home.jobs += [
        JOB | {"exclude-path": ["/var/cache", "/srv/blog", "/shared/films"]},
        JOB | {"id": "other", "storage": "local", "exclude-path": ["/b"]},
        JOB | {"id": "old", "enabled": 0, "exclude-path": ["/c"]},
    ]
    found = await look_at(home, "mp0: nas:vm-100-disk-1,mp=/shared,size=1G")
    lost = [volume.name for volume in found.scenarios[0].guests[0].volumes if not volume.is_saved]
    assert lost == ["/srv/blog", "/my photos"]
    of_job, of_file = gaps_of([found])
    assert of_job.commands[0].line == "pvesh set /cluster/backup/night --delete exclude-path"
    home.jobs[0] = JOB
    await node.run(of_file.commands[0].line.replace("/etc/vzdump.conf", str(conf)))
    assert risk_of(await home.observe()) is None
