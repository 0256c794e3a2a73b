"""Updates and maintenance from the page Updates and the page of a host."""

from playwright.sync_api import expect

from deploy.lab.cluster.state import Guest
from deploy.lab.machine.kernels import install_kernel
from deploy.lab.machine.packages import KERNEL, NEW_KERNEL, lose_subscription, offer_updates, running_kernel
from deploy.lab.machine.root_directory import write_file
from support.browser.homelab import open_homelab
from support.browser.live import compare, open_tab
from support.browser.pages import choose, open_page


def test_a_node_is_updated_and_emptied(tmp_path, visit, screenshots):
    with open_homelab(tmp_path / "lab", nodes=2, trusted=True) as lab:
        lab.start()
        machine = lab.world.node_machine(3)
        host = lab.do(lab.world.register_node, machine)
        lab.do(lab.world.power_on_node, machine)
        with lab.world.cluster.edit() as state:
            state.guests.append(Guest(vmid=100, node="pve3", type="lxc"))
        offer_updates(machine.root, [*KERNEL, ("<b>tool", "1", "2")])
        lab.call("POST", "/api/cluster")
        page = visit(lab)
        open_page(page, "/updates")
        tabs = [open_tab(page, path) for path in ("/", f"/hosts/{host['id']}")]
        page.get_by_role("button", name="Check for updates").click()
        expect(page.locator("#updates")).to_contain_text("<b>tool")
        expect(page.locator("[data-part=guests]")).to_have_text("Guests: CT 100 (guest100) restarts")
        screenshots.observe(page, "cluster-updates")
        page.get_by_role("button", name="Update the cluster…").click()
        expect(page.locator("#plan-verdict")).to_contain_text("No node is blocked")
        expect(page.locator("#plan-changes")).to_have_text(
            "pve3: 3 updates. It reboots. Guests that restart: CT 100 (guest100)."
        )
        screenshots.observe(page, "cluster-update")
        page.locator("#plan-restart_guests").uncheck()
        expect(page.locator("#plan-checks")).to_contain_text("must restart to migrate")
        expect(page.locator("#plan-go")).to_be_disabled()
        screenshots.observe(page, "cluster-update-blocked")
        page.get_by_label("Reboot if the updates need it").uncheck()
        page.locator("#plan-go").click()
        expect(page.locator("#updates")).to_contain_text("Reboot due")
        page.get_by_role("link", name="See what it changed").click()
        expect(page.locator("#history").get_by_text("<b>tool")).to_be_in_viewport()
        screenshots.observe(page, "updates-history")
        compare(page, *tabs)

        open_page(page, f"/hosts/{host['id']}")
        expect(page.locator("#updates")).to_contain_text("Due.")
        choose(page, "Maintenance…")
        page.locator("#plan-restart_guests").check()
        page.locator("#plan-go").click()
        expect(page.locator("#outcome")).to_contain_text("done")
        compare(page, *tabs)
        open_page(page, f"/hosts/{host['id']}")
        screenshots.observe(page, "host-in-maintenance")
        page.get_by_role("button", name="End maintenance").click()
        expect(page.locator("#outcome")).to_contain_text("done")
        compare(page, *tabs)
        assert [guest.node for guest in lab.world.cluster.read().guests] == ["pve3"]

        open_page(page, f"/hosts/{host['id']}")
        choose(page, "Reboot…")
        expect(page.locator("#plan-changes")).to_contain_text("Guests that restart")
        page.locator("#plan-restart_guests").uncheck()
        page.locator("#plan-shut_down_guests").check()
        expect(page.locator("#plan-changes")).to_contain_text("Off meanwhile: CT 100")
        page.locator("#plan-go").click()
        expect(page.locator("#outcome")).to_contain_text("done")
        compare(page, *tabs)
        assert running_kernel(machine.root) == NEW_KERNEL

        write_file(machine.root / "etc/kernel/proxmox-boot-pin", f"{NEW_KERNEL}\n")
        install_kernel(machine.root, "6.17.13-1-pve")
        lab.call("POST", "/api/cluster/updates")
        open_page(page, f"/hosts/{host['id']}#unpin")
        expect(page.locator("#updates")).to_contain_text("Kernel held back")
        expect(page.locator("#plan-checks")).to_contain_text("ends if kernel 6.17.13-1-pve works")
        expect(page.locator("#plan-go")).to_be_enabled()
        screenshots.observe(page, "host-unpin")

        lab.call("POST", "/api/cluster/import", {})
        lose_subscription(machine.root)
        path = f"/api/hosts/{host['id']}"
        profile = {"ntp": ["ntp.lan"]}
        options = lab.call("PATCH", path, {"options": {**host["options"], "profile": profile}})["options"]
        lab.call("POST", "/api/cluster/updates")
        lab.call("POST", f"{path}/apply-profile?only_repository=true", expect=409)
        sources = machine.root / "etc/apt/sources.list.d"
        aside = sources.rename(sources.with_name("aside"))
        sources.mkdir()
        open_page(page, "/updates")
        page.get_by_role("button", name="Change repository…").click()
        page.locator("#repository-form [type=submit]").click()
        expect(page.locator(".failure")).to_contain_text("add No-Subscription")
        assert lab.call("GET", path)["state"] == "ready"
        aside.replace(sources)
        open_page(page, "/updates")
        page.get_by_role("button", name="Change repository…").click()
        screenshots.observe(page, "updates-repository")
        page.locator("#repository-form [type=submit]").click()
        expect(page.locator(f"#pending-{host['id']}")).to_be_visible()
        expect(page.locator("#repository-dialog")).to_be_hidden()
        profile["repositories"] = "no-subscription"
        assert lab.call("GET", path)["options"] == {**options, "profile": profile}
        [last] = lab.call("GET", "/api/operations?limit=1")["operations"]
        applied = lab.call("GET", f"/api/operations/{last['id']}/progress")["profile"]
        assert [step["title"] for step in applied] == ["package repositories"]
