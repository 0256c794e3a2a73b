"""The page Settings."""

from playwright.sync_api import expect

from support.browser.browser_errors import GONE
from support.browser.homelab import open_homelab
from support.browser.pages import never_loaded_again, open_page


def test_an_administrator_sets_provd_up(tmp_path, visit, browser_errors, screenshots):
    browser_errors.announce("status of 422")
    browser_errors.tolerate(GONE)
    with open_homelab(tmp_path / "lab") as lab:
        lab.configure(lambda file: (file.pop("pxe"), file["credentials"].pop("root_password_hash")))
        lab.start()
        page = visit(lab, motion="reduce")
        open_page(page, "/settings")

        def stored(key):
            return {
                setting["key"]: setting["value"] for setting in lab.call("GET", "/api/settings")["settings"]
            }.get(key)

        def press(within, name):
            within.get_by_role("button", name=name).click()

        with never_loaded_again(page):
            network = page.locator("#network")
            expect(network.get_by_label("Public URL")).to_be_disabled()
            expect(network).to_contain_text("Set by the file")
            network.get_by_label("Interface").fill("nope0")
            network.get_by_label("Subnet").fill("192.0.2.0/24")
            press(network, "Confirm")
            expect(page.locator("#pxe-interface-error")).to_contain_text("'nope0' not found")
            screenshots.observe(page, "settings, first run")

            password = page.locator("#root-password")
            for repeated, answer in (("another", "passwords differ"), ("correct horse", "A password is set")):
                password.get_by_label("New root password").fill("correct horse")
                password.get_by_label("Repeat it").fill(repeated)
                press(password, "Set password")
                expect(password).to_contain_text(answer)

            defaults = page.locator("#defaults")
            defaults.get_by_label("Domain").fill("my.example")
            defaults.get_by_label("Time zone").fill("Mars/Base")
            press(defaults, "Save")
            expect(defaults.get_by_label("Time zone")).to_have_attribute("aria-invalid", "true")
            assert stored("install.domain") != "my.example"
            lab.call("PATCH", "/api/settings", {"settings": {"install.country": "at"}})
            expect(defaults.get_by_label("Country")).to_have_value("at")
            defaults.get_by_label("Time zone").fill("Europe/Vienna")
            press(defaults, "Save")
            expect(defaults).to_contain_text("Saved.")
            assert stored("install.domain") == "my.example"
            assert stored("install.country") == "at"

            dialog = page.locator("dialog[open]")
            press(page, "Add a server type")
            dialog.get_by_label("Key", exact=True).fill("mini")
            dialog.get_by_label("Name", exact=True).fill("Mini PC")
            dialog.get_by_label("Disk to erase").fill("/dev/sda1")
            press(dialog, "Save")
            expect(page.locator("#edit-type-disk-error")).to_contain_text("is a partition")
            screenshots.observe(page, "settings, server type")
            dialog.get_by_label("Disk to erase").fill("system disk")
            press(dialog, "Save")

            press(page, "Add a driver to mini")
            dialog.get_by_label("Driver", exact=True).select_option("ipmi")
            for name, value in (
                ("address", "localhost"),
                ("port", "6230"),
                ("username", "root"),
                ("password", "s3cret"),
            ):
                page.locator(f"#driver-ipmi-{name}").fill(value)
            screenshots.observe(page, "settings, power driver")
            press(dialog, "Save")
            expect(page.locator("#power-mini")).to_contain_text("1. ipmi")
            press(page, "Edit mini")
            dialog.get_by_label("Prepare for GPU").check()
            press(dialog, "Save")
            expect(dialog).to_have_count(0)
            saved = stored("server_types.mini")
            assert saved["gpu"] is True
            assert saved["power"][0]["port"] == 6230
            assert saved["power"][0]["password"] == "***"
            lab.call("POST", "/api/hosts", {"mac": "52:54:00:00:00:07", "server_type": "mini"}, expect=201)

            press(page, "Add a target")
            dialog.get_by_label("Name", exact=True).fill("phone")
            dialog.get_by_label("Apprise URL").fill("ntfy://localhost:1/topic")
            press(dialog, "Save")
            expect(dialog).to_have_count(0)  # Behind an open dialog, a field takes no input.
            page.locator("#token-name").fill("ci")
            press(page, "Create a token")
            expect(page.locator("#new-token")).not_to_be_empty()
            press(page, "Create a sign-in link")
            expect(page.locator("#new-link")).to_contain_text("/sign-in")
            expect(page.locator("#target-phone")).to_be_visible()
            screenshots.observe(page, "settings")
            press(page, "Remove phone")
            press(dialog, "Remove")
            expect(page.locator("#target-phone")).to_have_count(0)

            network.get_by_label("Answer PXE boot requests").uncheck()
            press(network, "Confirm")
            expect(network.get_by_role("button", name="Save")).to_be_visible()
            page.get_by_label("Other host names").fill("provd.tail1234.ts.net")
            press(page.locator("#advanced"), "Save")
            expect(page.locator("#advanced")).to_contain_text("Saved.")
            assert page.request.get("/healthz", headers={"Host": "provd.tail1234.ts.net"}).status == 200
