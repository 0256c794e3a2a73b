"""How a node finds the servers that it uses, and whether they answer."""

from importlib.resources import files

import pytest

from components.contract.backends import ROOT
from provd.cluster.infrastructure_guests.wait import why_unreachable
from provd.domain.cluster.cluster import Storage
from provd.domain.errors import ClusterFailed
from provd.domain.guests.infrastructure_guests import GuestRole, InfrastructureRole
from provd.monitoring.infrastructure_guests.probe import read_addresses, read_services
from provd.provisioning.preflight import address_conflicts
from provd.proxmox.ssh.shell import shell

RESOLVES = files("provd.cluster.infrastructure_guests").joinpath("resolves.sh").read_text()
SHARE = "/mnt/pve/contract"


async def test_a_node_locates_a_server_and_asks_it(pve):
    one, two, _ = pve.nodes
    found = await read_services(one.run, one.name, [Storage(id="it", kind="nfs", server=two.address)])
    assert [
        (service.addresses, service.via, service.needs_dns) for service in found if service.storage == "it"
    ] == [({two.address}, "", False)]
    assert (
        await why_unreachable(
            one.run, GuestRole(role=InfrastructureRole.GATEWAY, vmid=100, address=two.address)
        )
        == ""
    )
    assert (
        await why_unreachable(
            one.run, GuestRole(role=InfrastructureRole.STORAGE, vmid=100, storage=pve.shared)
        )
        == ""
    )
    assert await why_unreachable(
        one.run, GuestRole(role=InfrastructureRole.STORAGE, vmid=100, storage="contract-none")
    )


@pytest.mark.parametrize(("kind", "reason"), [("lxc", "list"), ("qemu", "not running")])
async def test_a_guest_that_is_off_does_not_report_that_it_has_no_addresses(pve, scratch, kind, reason):
    await (scratch.container(f"--rootfs {pve.pool}:1") if kind == "lxc" else scratch.machine("--agent 1"))
    with pytest.raises(ClusterFailed, match=reason):
        await read_addresses(pve.api, await scratch.guest())


async def test_a_server_that_is_off_is_silent_and_a_second_name_server_stands_in(pve, scratch):
    node = pve.nodes[0]
    on = pve.name_server
    off = pve.unused_address
    if not (on and off):
        pytest.skip("the file of the cluster lacks `name_server` or `unused_address`")
    await node.output("command -v dig")
    await scratch.container(f"--rootfs {pve.pool}:1 --net0 name=eth0,bridge=vmbr0,ip={off}/24")
    assert (
        await why_unreachable(node.run, GuestRole(role=InfrastructureRole.NAME_SERVER, vmid=100, address=on))
        == ""
    )
    for role in (InfrastructureRole.NAME_SERVER, InfrastructureRole.GATEWAY, InfrastructureRole.QDEVICE):
        assert off in await why_unreachable(node.run, GuestRole(role=role, vmid=scratch.vmid, address=off))

    root = await node.output(f"mktemp -d -p {ROOT}/run")
    scratch.afterwards(node.output, f"rm -r {root}")
    for address, status in ((off, 1), (on, 0)):
        await node.output(f"mkdir -p {root}/etc && echo nameserver {address} >>{root}/etc/resolv.conf")
        assert (await node.run(f"export PROVD_ROOT={root}; {shell(RESOLVES)}")).exit_status == status


@pytest.mark.parametrize("is_unit", [False, True], ids=["fstab", "unit"])
async def test_a_share_is_found_and_mounted_and_a_dead_mount_is_replaced(pve, scratch, is_unit):
    (one, two, _) = pve.nodes
    place = f"{ROOT}{SHARE}"
    source = f"root@{two.address}:/usr/share"
    options = f"noauto,HostKeyAlias={two.name},UserKnownHostsFile=/etc/pve/nodes/{two.name}/ssh_known_hosts"
    await one.output(f"mkdir -p {place} {ROOT}/etc/systemd/system")
    scratch.afterwards(one.output, f"umount --lazy {place}; rmdir {place} && systemctl daemon-reload")
    if is_unit:
        unit = f"{ROOT}/etc/systemd/system/mnt-pve-contract.mount"
        scratch.afterwards(one.output, f"rm {unit}")
        await one.output(
            f"echo '[Mount]\nWhat={source}\nWhere={SHARE}\nType=fuse.sshfs\nOptions={options}' >{unit}"
        )
    else:
        scratch.afterwards(one.output, f"sed -i '\\| {SHARE} |d' {ROOT}/etc/fstab")
        await one.output(f"echo {source} {SHARE} fuse.sshfs {options} 0 0 >>{ROOT}/etc/fstab")
    assert [
        service.host for service in await read_services(one.run, one.name, []) if service.path == SHARE
    ] == [two.address]

    server = GuestRole(role=InfrastructureRole.STORAGE, vmid=100, address=two.address, path=SHARE)
    for _ in ("not mounted", "dead"):
        assert await why_unreachable(one.run, server) == ""
        await one.output(f"mountpoint -q {place}")
        await one.refusal(f"cd {place} && umount --force {place}")
        await one.refusal(f"stat -f {place}")

    # provd only detaches the mount of a storage, because Proxmox VE mounts that itself.
    await why_unreachable(
        one.run, GuestRole(role=InfrastructureRole.STORAGE, vmid=100, address=two.address, storage="contract")
    )
    await one.output(f"stat -f {place} && ! mountpoint -q {place}")


async def test_a_node_finds_nobody_at_a_free_address(pve):
    if not pve.unused_address:
        pytest.skip("the file of the cluster lacks `unused_address`")
    assert (
        address_conflicts.parse_answer(
            await pve.nodes[0].output(address_conflicts.probe_command(pve.unused_address))
        )
        == []
    )
