"""A dead node and a new one, each onto a system from a USB stick."""

from playwright.sync_api import expect

from support.browser.homelab import open_homelab
from support.browser.live import compare
from support.browser.pages import open_page


def log_in(place, password):
    place.get_by_label("Root password that you chose").fill(password)
    place.get_by_role("button", name="The fingerprint is the same").click()


def test_the_sheet_comes_first_and_the_password_follows_the_fingerprint(
    tmp_path, visit, screenshots, browser_errors
):
    browser_errors.announce("status of 422")
    with open_homelab(tmp_path / "lab", nodes=2, trusted=True) as lab:
        lab.start()
        machine = lab.world.node_machine(3)
        host = lab.do(lab.world.register_node, machine)
        lab.do(lab.world.power_on_node, machine)
        lab.call("POST", "/api/cluster")
        lab.call("POST", f"/api/hosts/{host['id']}/snapshots")
        lab.do(lab.world.power_off, machine)
        lab.call("POST", "/api/cluster")

        page = visit(lab, motion="reduce")
        open_page(page, f"/hosts/{host['id']}")
        page.get_by_role("button", name="Replace…").click()
        dialog = page.get_by_role("dialog")
        dialog.get_by_role("button", name="USB stick: you install it").click()
        expect(dialog.locator("#sheet-disks")).to_contain_text(machine.hardware.disks[0].serial)
        expect(dialog.get_by_label("is off, and stays off")).to_be_visible()
        expect(dialog.locator("#plan-go")).to_be_hidden()
        screenshots.observe(page, "onto sheet")

        machine.replace_disk("nvme0n1", serial="NEWDISK1")
        manual_install = lab.do(lab.world.install_by_hand, machine, "pve3")
        expect(dialog.get_by_label("Root password that you chose")).to_be_hidden()
        dialog.get_by_role("button", name="Show its fingerprint").click()
        expect(dialog.locator("#onto-fingerprint")).to_have_text(manual_install["fingerprint"])
        log_in(dialog, "a typo")
        expect(dialog.locator("#onto-problem")).to_be_visible()
        log_in(dialog, manual_install["password"])
        expect(dialog.locator('[data-check="fresh system"]')).to_have_count(1)
        assert manual_install["password"] not in page.content()
        dialog.get_by_label("is off, and stays off").check()
        dialog.get_by_role("button", name="Replace", exact=True).click()
        page.wait_for_url("**/ops/1")
        assert lab.until_over({"id": 1})["outcome"] == "done"

        manual_install = lab.do(lab.world.install_by_hand, lab.machine(4), "pve4")
        open_page(page, "/add")
        open_page(page, page.get_by_role("link", name="Add a node from a USB stick").get_attribute("href"))
        page.get_by_label("Address of the installed system").fill(manual_install["address"])
        page.keyboard.press("Enter")
        log_in(page, manual_install["password"])
        expect(page.locator("#plan-effect")).to_contain_text("pve4")
        page.get_by_text("Options", exact=True).click()
        for label, value, field, words in (
            ("Name", "localhost", "hostname", "calls itself localhost"),
            ("Address", "", "address.cidr", "This is missing."),
        ):
            entry = page.get_by_label(label, exact=True)
            before = entry.input_value()
            entry.fill(value)
            entry.blur()
            expect(page.locator(f"[id='plan-{field}-problem']")).to_contain_text(words)
            entry.fill(before)
            entry.blur()
            expect(page.locator("#plan-go")).to_be_enabled()
        screenshots.observe(page, "onto join")
        page.get_by_role("button", name="Add to cluster").click()
        page.wait_for_url("**/ops/2")
        assert lab.call("GET", "/api/operations/2")["hostname"] == "pve4"
        assert lab.until_over({"id": 2})["outcome"] == "done"
        compare(page)
