"""Each setting of a random node is restored, or was announced as lost."""

import os
import random

import pytest

from provd.domain.provisioning.restore import Restore

NETWORK = "etc/network/interfaces"

# Each setting adds text to some files. % stands for its unique name.
ESSENTIALS = [
    {NETWORK: "auto %\niface % inet manual\n\tbridge-ports none\n"},
    {NETWORK: "iface vmbr0 inet6 static\npost-up echo %\n"},
    {
        NETWORK: "source /srv/%/*.cfg\n",
        "srv/%/a.cfg": "iface % inet static\n address 10.1.0.3\n netmask 24\n",
    },
    {NETWORK: "iface % inet manual\n up /opt/%.sh\n", "opt/%.sh": "echo %\n"},
    {"etc/fstab": "nas:/% /mnt/% nfs defaults 0 0\n"},
    {"etc/fstab": "/dev/data/% /mnt/a\\040% xfs noatime\n"},
    {"etc/fstab": "//nas/% /mnt/% cifs credentials=/root/.%,ro 0 0\n", "root/.%": "password=%\n"},
    {"etc/crypttab": "% UUID=1234 /boot/%.key luks\n", "boot/%.key": "%"},
    {"etc/systemd/system/mnt-%.mount": "[Mount]\nWhat=nas:/%\nWhere=/mnt/%\n"},
    {"etc/hosts": "10.9.1.1 %\n"},
    {"etc/subuid": "%:1000:1\n"},
    {"etc/modprobe.d/%.conf": "blacklist %\n"},
    {"etc/pve/nodes/pve3/host.fw": "# %\n"},
    {"var/lib/vz/snippets/%.yaml": "hostname: %\n"},
    {"proc/cmdline": "%=1\n"},
]
ADDITIONS = [
    {"run/packages": "%\n"},
    {"etc/passwd": "%:x:1000:100::/home/%:/bin/sh\n", "home/%/.ssh/authorized_keys": "%\n"},
    {"etc/cron.d/%": "@daily root %\n"},
    {"etc/%/it's a $(name) ü.conf": "%\n"},
    {"etc/systemd/system/%.service": "[Service]\nExecStart=%\n"},
    {"etc/apt/sources.list.d/%.list": "deb https://%.example stable main\n"},
    {"usr/local/sbin/%": "%\n"},
    {"root/-%\nline": "%\n"},
]
OTHERS = [
    {"etc/fstab": "/dev/sdb1 /mnt/% ext4 defaults 0 2\n"},
    {"etc/fstab": "/dev/pve/% /mnt/% ext4 defaults 0 2\n"},
    {"etc/apt/sources.list.d/%.list": "deb https://%.example bookworm main\n"},
    {"root/%.img": "%" * 200_000},
    {"opt/%/deep/in/a/tree/data": "%"},
    {"var/lib/%/state": "%"},
    {"proc/cmdline": '%="a b"\n'},
]


@pytest.mark.parametrize("seed", range(int(os.environ.get("PROVD_EXAMPLES") or 6)))
async def test_each_setting_is_restored_or_announced_as_lost(install, new, seed):
    chance = random.Random(seed)
    restore = list(Restore)[seed % 3]
    old = install("old", ("trixie", "bookworm")[seed % 2])
    (new.root / "etc/pve/nodes/pve3").mkdir(parents=True)
    settings = {
        f"x{chance.getrandbits(32):08x}": choice
        for choice in chance.choices(ESSENTIALS + ADDITIONS + OTHERS, k=40)
    }
    for name, setting in settings.items():
        for path, text in setting.items():
            old.add(path.replace("%", name), text.replace("%", name))
    promised = {Restore.CLEAN: [], Restore.ESSENTIALS: ESSENTIALS, Restore.EVERYTHING: ESSENTIALS + ADDITIONS}

    lost = [name for item in (await old.forecast(restore)).lost if not item.is_usual for name in item.names]
    plan = await old.plan(restore)
    await new.restore(plan)

    files = new.files()
    for name, setting in settings.items():
        restored = all(name in files.get(path.replace("%", name), "") for path in setting)
        announced = any(name in item or item[1:] in setting for item in lost)
        assert restored != announced, (name, list(setting))
        assert restored == (setting in promised[restore]) or setting in OTHERS, list(setting)
    assert await new.differences(plan) == {}
    assert await new.restore(plan) == ""
