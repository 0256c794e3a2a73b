"""What a first installation advises works, and what is uncertain stops nothing."""

import re
from datetime import UTC, datetime, timedelta

import pytest
import trio
import yaml

from deploy.lab.cluster.state import Guest
from deploy.lab.runtime import true_time
from provd.domain.activity import Event
from provd.domain.lifecycle import State
from scenarios.first_installations.generator import CREATE, FORMER, ROUTER, YEAR, Draw
from scenarios.first_installations.judge import bridges_of, findings, settings_of
from scenarios.first_installations.site import LEASE, open_site

pytestmark = pytest.mark.simulated

DIFFERENT = Draw(
    repositories=("no-subscription",),
    chosen_repository="enterprise",
    dns=("127.77.1.53",),
    timezones=("Europe/Berlin",),
    second_bridge="used",
)
NETWORK = [
    {"name": "vmbr0", "address": "management", "bridge_ports": ["enp2s0"]},
    {"name": "vmbr1", "bridge_ports": []},
]


def advised(text):
    """Return the host options that the advice in `text` names."""
    settings = yaml.safe_load("\n".join(re.findall(r"`((?:repositories|dns|timezone): [^`]+)`", text)))
    timezone = settings.pop("timezone")
    return {"timezone": timezone, "profile": settings | {"network": NETWORK}}


async def test_the_settings_that_the_plan_names_end_the_differences(tmp_path):
    async with open_site(tmp_path, DIFFERENT) as site:
        await site.register()
        address = {"address": {"cidr": f"{LEASE}/24", "gateway": ROUTER, "dns": ROUTER}}
        await site.world.call("PATCH", site.path, {"options": address})
        plan = await site.world.client.post(f"{site.path}/rebuild?dry_run=true")
        await site.world.call("PATCH", site.path, {"options": address | advised(plan.text)})
        await site.start("rebuild API")
        assert (site.result["outcome"], site.said) == ("done", "")
        assert settings_of(site.machine.root) == settings_of(site.world.nodes["pve1"].root)
        assert bridges_of(site.machine.root) == {"vmbr0", "vmbr1"}


async def test_the_command_in_the_result_ends_them_on_the_running_node(tmp_path):
    async with open_site(tmp_path, DIFFERENT) as site:
        await site.install()
        await site.world.call("PATCH", site.path, {"options": advised(site.said)})
        [command] = set(re.findall(r"`provd (host apply-profile \S+)`", site.said))
        assert (await site.command(f"{command} --yes --wait"))[0] == 0
        found = settings_of(site.machine.root)
        assert (found["repository"], found["DNS server"]) == ("no-subscription", "127.77.1.53")
        assert bridges_of(site.machine.root) == {"vmbr0", "vmbr1"}


async def test_a_bridge_can_be_taken_from_another_node_or_the_refusal_says_why(tmp_path):
    async with open_site(tmp_path, Draw(way="install command", second_bridge="used")) as site:
        await site.register()
        await site.inspect()
        line = "host install nuc1 --network-like pve1 --yes --wait"
        interfaces = site.world.nodes["pve1"].root / "etc/network/interfaces"
        plain = interfaces.read_text()
        for more, reason in (
            ("\niface enp3s0 inet static\n\taddress 10.9.0.1/30\n", "10.9.0.0/30 has no address"),
            ("\tpost-up /root/nat.sh\n", "vmbr1: post-up /root/nat.sh"),
        ):
            interfaces.write_text(plain + more)
            status, said = await site.command(line)
            assert (status, reason in said) == (2, True), said
        interfaces.write_text(plain)
        status, said = await site.command(line)
        assert (status, "lacks" in said) == (0, False), said
        assert bridges_of(site.machine.root) == {"vmbr0", "vmbr1"}


async def test_the_files_of_a_former_node_can_be_moved_aside(tmp_path):
    async with open_site(tmp_path, Draw(former="guests", takes_former_name=True)) as site:
        await site.register()
        root = site.world.nodes["pve1"].root
        before = (root / f"etc/pve/nodes/{FORMER}/lxc/301.conf").read_text()
        plan = await site.world.client.post(f"{site.path}/rebuild?dry_run=true")
        [(source, target)] = set(re.findall(r"`mv /(\S+) /(\S+)`", plan.text))
        await trio.run_process(["mv", source, target], cwd=root)
        with site.world.cluster.edit() as state:  # pmxcfs lists the guests whose files it has.
            state.guests = [guest for guest in state.guests if guest.node != FORMER]
        assert (root / target / "lxc/301.conf").read_text() == before
        assert "former node" not in (await site.world.client.post(f"{site.path}/rebuild?dry_run=true")).text


async def install_without_live_system(site):
    await site.world.stop()
    site.world.use_installer_url()
    await site.world.start()
    await site.register()
    await site.world.call("PATCH", site.path, {"options": {"disks": [site.machine.hardware.disks[0].serial]}})
    await site.start(site.draw.way)


async def test_a_conflict_that_is_not_proven_is_only_named(tmp_path):
    """Without the live system, and behind a proxy, provd learns the address only from the new system."""
    async with open_site(tmp_path, Draw(lease_owner="guest")) as site:
        await install_without_live_system(site)
        assert site.result["outcome"] == "done"
        assert f"{LEASE}, which is also the address of CT 140" in site.said


async def test_a_request_through_a_proxy_in_a_guest_is_answered_with_a_warning(tmp_path):
    async with open_site(tmp_path, Draw(lease_owner="guest")) as site:
        with site.world.cluster.edit() as state:
            state.guests[-1].config["net0"] = state.guests[-1].config["net0"].replace(LEASE, "127.0.0.1")
        await install_without_live_system(site)
        assert (site.result["outcome"], site.said) == ("done", "")
        assert Event.HOST_LEASE_DOUBTFUL in await site.world.events(site.result)


async def test_the_key_of_a_machine_from_the_future_expires_by_the_corrected_clock(tmp_path):
    async with open_site(tmp_path, Draw(clock=14 * YEAR)) as site:
        await site.register()
        operation = await site.world.rebuild(site.host)
        site.world.power_on(site.machine)
        await site.world.hold_at(site.machine, site.host, State.JOINING)
        [expiry] = re.findall(
            r'expiry-time="(\w+)"', (site.machine.root / "root/.ssh/authorized_keys2").read_text()
        )
        left = datetime.strptime(expiry, "%Y%m%d%H%M%z") - datetime.fromtimestamp(true_time(), UTC)
        assert timedelta(hours=23) < left <= timedelta(days=1)
        await site.world.call("POST", f"/api/operations/{operation['id']}/cancel")


async def test_a_retry_still_takes_the_repository_and_compares(tmp_path):
    drawn = Draw(
        repositories=("no-subscription",), second_bridge="used", former="guests", takes_former_name=True
    )
    async with open_site(tmp_path, drawn) as site:
        site.world.set_faults(corosync_fails=True)
        await site.install()
        assert site.result["outcome"] == "failed"
        site.world.set_faults(corosync_fails=False)
        await site.finish(await site.world.call("POST", f"{site.path}/rejoin", expect=202))
        assert list(findings(site)) == []


def add_container(world, network):
    with world.cluster.edit() as state:
        config = {"net0": f"name=eth0,{network},hwaddr=BC:24:11:00:00:03,ip={LEASE}/24"}
        state.guests.append(Guest(vmid=140, node="pve1", type="lxc", status="stopped", config=config))


async def test_a_guest_in_another_network_is_only_a_warning(tmp_path):
    async with open_site(tmp_path, Draw()) as site:
        add_container(site.world, "bridge=vmbr0,tag=66")
        await site.install()
        assert site.result["outcome"] == "done"
        assert "CT 140 (guest140) may have too" in site.said
        assert Event.HOST_LEASE_DOUBTFUL in await site.world.events(site.result)


async def test_a_nodes_own_address_is_no_conflict(tmp_path):
    async with open_site(tmp_path, Draw()) as site:
        await site.install()
        add_container(site.world, "bridge=vmbr0")
        await site.command("cluster check")
        assert LEASE in site.world.rows("SELECT record FROM servers")[0][0]
        await site.start("rebuild API")
        assert site.result["outcome"] == "done"
        assert site.machine.wipes() == 2


async def test_a_host_that_is_gone_can_be_removed_for_its_address(tmp_path):
    async with open_site(tmp_path, Draw(lease_owner="host")) as site:
        await site.install()
        [command] = re.findall(r"`provd (host remove [^`]+)`", site.said)
        assert (await site.command(f"{command} --yes"))[0] == 0
        await site.world.power_off(site.machine)
        await site.start("rebuild API")
        assert (site.result["outcome"], site.said) == ("done", "")


@pytest.mark.parametrize("choice", ["", "enterprise", "test"])
async def test_a_system_that_the_owner_has_installed_follows_the_same_rules(tmp_path, choice):
    drawn = Draw(repositories=("no-subscription",), former="guests", second_bridge="used")
    async with open_site(tmp_path, drawn) as site:
        request = {"onto": await site.world.install_by_hand(site.machine, FORMER), "server_type": "nuc"}
        with (site.machine.root / "etc/network/interfaces").open("a") as interfaces:
            interfaces.write("\niface vmbr1 inet manual\n\tbridge-ports none\n")
        if choice == "test":
            (site.machine.root / "etc/apt/sources.list").write_text(
                "deb http://mirror.test/pve trixie pve-test\n"
            )
        if choice == "enterprise":
            with (site.machine.root / "usr/local/bin/pvesubscription").open("a") as program:
                program.write("echo 'key: pve2c-0123456789'\n")
        await site.start_by_api("/api/fresh-system/join", request)
        for text in (site.plan, site.said):
            assert re.search(r"inherit\w+ VM 300", text)
            assert "vmbr1" not in text
        assert (settings_of(site.machine.root)["repository"] == "no-subscription") is (not choice)
        assert re.findall(r"has the repository (\w+), but", site.said) == ([choice] if choice else [])
        log = await site.world.messages(site.result)
        assert any("like the other nodes" in line for line in log) is (not choice)


async def test_the_second_host_of_a_new_cluster_names_another_time(tmp_path):
    async with open_site(tmp_path, Draw(way=CREATE, nodes=0, clock=14 * YEAR)) as site:
        world = site.world
        await site.register()
        second = world.machine(50)
        request = {"name": "home", "hosts": [site.host["id"], (await world.register(second))["id"]]}
        first, later = (await world.call("POST", "/api/cluster/create", request, expect=202))["operations"]
        world.power_on(second)
        await world.reported(later, Event.PROFILE_STARTED)
        await site.finish(first)
        assert "clock of nuc1" in site.said
        assert "clock of nuc2 differs" in (await world.until_over(later))["detail"]


@pytest.mark.parametrize("network", ["bridge=vmbr0,tag=66", "bridge=vmbr0"])
async def test_a_guest_is_only_a_warning_if_the_nodes_use_no_bridge(tmp_path, network):
    async with open_site(tmp_path, Draw()) as site:
        for node in site.world.nodes.values():
            (node.root / "etc/network/interfaces").write_text(
                f"iface eno1 inet static\n\taddress {node.ip}/16\n\tgateway {ROUTER}\n"
                "\niface vmbr0 inet manual\n\tbridge-ports enp2s0\n"
            )
        add_container(site.world, network)
        await site.install()
        assert site.result["outcome"] == "done"
        assert "CT 140 (guest140) may have too" in site.said


async def test_the_plan_after_a_failed_installation_names_the_conflict_of_its_lease(tmp_path):
    async with open_site(tmp_path, Draw()) as site:
        site.world.set_faults(corosync_fails=True)
        await site.install()
        site.world.set_faults(corosync_fails=False)
        await site.world.power_off(site.machine)
        add_container(site.world, "bridge=vmbr0")
        await site.inspect()
        plan = await site.world.call("POST", f"{site.path}/rebuild?dry_run=true", {})
        assert "DHCP has given" in str(plan)
