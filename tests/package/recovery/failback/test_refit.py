"""The script that changes the disks and devices of a returned guest."""

from provd.cluster.rescued_guests.commands import refit_command
from provd.proxmox.read.guests import read_guests
from support.fake_root import FakeRoot

CONFIG = "etc/pve/nodes/pve3/lxc/101.conf"
SETTINGS = "rootfs: slow:vm-101-disk-0\n"


async def test_a_guest_that_does_not_shut_down_is_not_changed(tmp_path):
    node = FakeRoot(tmp_path)
    node.program("hostname", "echo pve3")
    node.program("pct", 'case "$1" in status) echo "status: running";; shutdown) exit 255;; esac')
    node.put("var/lock/.keep", "")
    node.put(CONFIG, SETTINGS)
    [guest] = await read_guests(node.run, "pve3")
    done = await node.run(refit_command(guest, [("dev0", "/dev/ttyUSB0")], [], {"rootfs": "fast"}, 60))
    assert done.exit_status == 3
    assert node.read(CONFIG) == SETTINGS
    assert node.calls()[-1] == "pct shutdown 101 --timeout 60"
