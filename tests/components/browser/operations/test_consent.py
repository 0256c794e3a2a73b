"""The consent to untested parts of a rebuild and of a rollout."""

from playwright.sync_api import expect

from deploy.lab.cluster.state import Guest, ReplicationJob, Storage
from support.browser.homelab import open_homelab
from support.browser.pages import open_page, open_rebuild


def test_replication_blocks_until_the_operator_accepts_it(tmp_path, visit):
    with open_homelab(tmp_path / "lab", nodes=2, trusted=True) as lab:
        lab.start()
        machine = lab.world.node_machine(3)
        host = lab.do(lab.world.register_node, machine)
        lab.do(lab.world.power_on_node, machine)
        with lab.world.cluster.edit() as state:
            state.guests.append(Guest(vmid=100, node="pve1"))
            state.replication.append(ReplicationJob(id="100-0", guest=100, source="pve1", target="pve3"))
            state.guests.append(
                Guest(
                    vmid=101, node="pve3", config={"scsi0": "local:101/vm-101-disk-0.raw", "usb0": "host=1-4"}
                )
            )
            state.storages += [
                Storage(storage=name, type="nfs", content="backup", shared=True)
                for name in ("attic", "cellar")
            ]
        page = visit(lab)
        consent = page.get_by_label("accept that ZFS replication")

        open_page(page, f"/hosts/{host['id']}")
        open_rebuild(page)
        expect(page.locator("#plan-verdict")).to_have_attribute("data-verdict", "blocked")
        page.get_by_label("go through a backup: VM 101").check()
        expect(page.get_by_label("Storage for their backups", exact=True)).to_have_value('"attic"')
        page.get_by_label("Storage for their backups", exact=True).select_option("cellar")
        expect(page.locator("#plan-form")).to_contain_text("scsi0 of 101 to cellar")
        consent.check()
        expect(page.locator("#plan-go")).to_be_enabled()
        expect(page.locator("#plan-override")).to_have_count(0)
        expect(consent).to_be_checked()
        with lab.world.cluster.edit() as state:
            state.guests.pop()

        open_page(page, "/cluster")
        page.locator("#renew > summary").click()
        page.locator(f"#renew-{host['id']}").check()
        page.locator("#renew-form [type=submit]").click()
        expect(consent).to_be_visible()
        expect(page.locator("#plan-go")).to_be_disabled()
        consent.check()
        page.get_by_label("To erase, type").fill("renew")
        page.locator("#plan-go").click()
        expect(page.locator("#renewal")).to_be_visible()
        assert lab.call("GET", "/api/cluster/renewal")["renewal"]["accept_untested"] == ["replication"]


def test_a_whole_cluster_is_confirmed_with_its_name(tmp_path, visit):
    """In a rollout, and when all its nodes are selected for a rebuild."""
    with open_homelab(tmp_path / "lab", nodes=1, trusted=True) as lab:
        lab.start()
        for number in (2, 3, 4):
            machine = lab.world.node_machine(number)
            lab.do(lab.world.register_node, machine)
            lab.do(lab.world.power_on_node, machine)
        lab.call("POST", "/api/cluster")
        with lab.world.cluster.edit() as state:
            del state.nodes["pve1"]  # It is no host.
        name = lab.call("POST", "/api/cluster")["name"]
        page = visit(lab)

        open_page(page, "/cluster")
        page.locator("#renew > summary").click()
        for box in page.locator("#renew-form fieldset input").all():
            box.check()
        page.locator("#renew-form [type=submit]").click()
        expect(page.get_by_label(f"To erase, type {name}")).to_be_visible()

        open_page(page, "/")
        page.get_by_text("Filter and select").click()
        page.get_by_role("checkbox", name="Select all shown").check()
        page.get_by_role("region", name="Selection").get_by_role("button", name="Rebuild…").click()
        expect(page.get_by_label(f"To erase, type {name}")).to_be_visible()
