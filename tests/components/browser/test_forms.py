"""What all forms do alike: errors at their fields, no lost input, and no overwritten change."""

import re
from contextlib import contextmanager

from playwright.sync_api import expect

from support.browser.homelab import open_homelab
from support.browser.pages import choose, open_page
from support.daemon.bad_hosts import BAD_VALUES, FREE_MAC, inspect_among_others
from support.daemon.new_machine import inspect

CHANGED = "changed elsewhere in the meantime"
TYPE = {"display_name": "Mini", "boot_disk": "system disk", "hostname_prefix": "mini"}


def press(within, name):
    within.get_by_role("button", name=name).click()


def problem_at(field):
    return field.locator("+ .field-problem")


def stored(lab, key):
    return next(it["value"] for it in lab.call("GET", "/api/settings")["settings"] if it["key"] == key)


def test_a_bad_value_gets_one_verdict(tmp_path, visit, browser_errors, screenshots):
    """`scenarios/join/test_bad_values.py` has the commands and the API."""
    browser_errors.announce("status of 409", "status of 422")
    with open_homelab(tmp_path / "lab", nodes=2, trusted=True) as lab:
        lab.start()
        _, host = lab.do(inspect_among_others, lab.world)
        before = lab.call("GET", "/api/hosts/export")
        page = visit(lab, motion="reduce")

        def refuses(form_id, table):
            form = page.locator(form_id)
            for bad in table:
                fields = {name: form.locator(f"[name$={name}]") for name in bad.values}
                earlier = {name: field.input_value() for name, field in fields.items()}
                for name, field in fields.items():
                    field.fill(bad.values[name])
                is_plan = form_id == "#plan-form"  # It checks without a click.
                if not is_plan:
                    form.locator("[type=submit]").click()
                    expect(fields[bad.field]).to_be_focused()
                expect(problem_at(fields[bad.field])).to_contain_text(bad.words)
                expect(form).not_to_contain_text(re.compile(r"\b(hostname|mac|serial|cidr|gateway|dns):"))
                if bad.words == "is the address of the node pve3":
                    screenshots.observe(page, f"{form_id}: a taken address")
                for name, field in fields.items():
                    expect(field).to_have_value(bad.values[name])
                    field.fill(earlier[name])
                if bad.values[bad.field] != earlier[bad.field]:
                    expect(form.locator(".field-problem")).to_have_count(0)

        open_page(page, "/add")
        page.locator("[data-act=register]").first.click()
        page.locator("#register-mac").fill(FREE_MAC)
        page.get_by_text("Static address").click()
        refuses("#register-form", BAD_VALUES)
        open_page(page, f"/hosts/{host['id']}")
        choose(page, "Edit…")
        refuses("#edit-form", BAD_VALUES)
        open_page(page, f"/hosts/{host['id']}/add")
        refuses("#plan-form", [bad for bad in BAD_VALUES if bad.fits_install])
        assert lab.call("GET", "/api/hosts/export") == before


def test_an_installation_follows_a_newer_edit(lab, page):
    host = lab.do(inspect, lab.world, lab.machine(4))
    open_page(page, f"/hosts/{host['id']}/add")
    form = page.locator("#plan-form")
    expect(page.locator("#plan-go")).to_be_enabled()
    lab.call("POST", f"/api/hosts/{host['id']}/edit", {"hostname": "other"})
    expect(form.get_by_label("Name", exact=True)).to_have_value("other")
    press(form, "Install")
    page.wait_for_url("**/ops/*")
    assert lab.call("GET", f"/api/hosts/{host['id']}")["hostname"] == "other"


def test_the_dialogs_of_a_host_drop_and_overwrite_nothing(lab, page, browser_errors):
    browser_errors.announce("status of 412", "status of 422")
    address = {"cidr": "127.77.1.60/24", "gateway": "127.77.1.254", "dns": "127.77.1.254"}
    path = f"/api/hosts/{lab.register(lab.machine(1), options={'address': address})['id']}"
    dialog = page.locator("dialog[open]")
    open_page(page, path.removeprefix("/api"))

    choose(page, "Edit…")
    dialog.get_by_label("Address with prefix").fill("")
    dialog.get_by_label("Gateway").fill("127.77.1.253")
    press(dialog, "Save")
    expect(problem_at(dialog.get_by_label("Address with prefix"))).to_have_text("This is missing.")
    dialog.get_by_label("Gateway").fill(address["gateway"])
    lab.call("POST", f"{path}/edit", {"hostname": "other"})
    expect(page.locator("h1")).to_have_text("other")
    press(dialog, "Save")
    expect(dialog).to_contain_text(CHANGED)
    assert lab.call("GET", path)["options"]["address"] == address

    page.reload()
    choose(page, "Edit…")
    dialog.get_by_label("Address with prefix").fill("")
    press(dialog, "Save")
    expect(page.locator("#told")).to_contain_text("Saved.")
    assert lab.call("GET", path)["options"] == {"dhcp": True}

    choose(page, "Power")
    press(dialog, "Set up")
    setup = page.locator("#power-setup-form")
    setup.get_by_label("Address of the BMC").fill("127.0.0.1:1")
    setup.get_by_label("Password").fill("s3cret")
    press(setup, "Save")
    expect(problem_at(setup.get_by_label("Driver"))).to_contain_text("Choose the driver")
    setup.get_by_label("Driver").select_option("redfish")
    press(setup, "Save")
    expect(setup.get_by_label("User name")).to_have_attribute("aria-invalid", "true")
    expect(setup.get_by_label("Password")).to_have_value("s3cret")
    page.keyboard.press("Escape")
    expect(setup.get_by_label("Password")).to_have_value("")


def test_settings_keep_what_was_typed_and_what_others_have_saved(lab, page, browser_errors):
    browser_errors.announce("status of 412", "status of 4(09|22)")

    def change(settings):
        lab.call("PATCH", "/api/settings", {"settings": settings})

    change({"server_types.mini": TYPE})
    dialog = page.locator("dialog[open]")
    open_page(page, "/settings")

    press(page, "Edit mini")
    dialog.get_by_label("Prepare for GPU").check()
    change({"server_types.mini": TYPE | {"power": [{"driver": "wake-on-lan"}]}})
    expect(page.locator("#power-mini")).to_contain_text("wake-on-lan")
    press(dialog, "Save")
    expect(dialog).to_contain_text(CHANGED)
    press(dialog, "Back")
    press(page, "Edit mini")
    dialog.get_by_label("Prepare for GPU").check()
    change({"install.country": "at"})
    press(dialog, "Save")
    expect(dialog).to_have_count(0)
    assert stored(lab, "server_types.mini") == TYPE | {
        "gpu": True,
        "power": [{"driver": "wake-on-lan"}],
        "product": "pve",
        "boot_mode": "auto",
    }

    press(page, "Add a target")
    dialog.get_by_label("Name", exact=True).fill("hook")
    dialog.get_by_label("Who is notified").select_option("webhook")
    dialog.get_by_label("Webhook URL").fill("nowhere")
    dialog.get_by_label("Signing secret").fill("whsec_typed")
    press(dialog, "Save")
    expect(dialog).to_contain_text("Nothing was saved")
    expect(dialog.get_by_label("Signing secret")).to_have_value("whsec_typed")
    press(dialog, "Back")

    page.locator("#token-name").fill("ci")
    press(page, "Create a token")
    expect(page.locator("#token-result")).to_be_visible()
    page.locator("#token-name").fill("no name!")
    press(page, "Create a token")
    expect(page.locator("#token-form [role=alert]").last).to_be_visible()
    expect(page.locator("#token-result")).to_be_hidden()

    defaults = page.locator("#defaults")
    for mail in ("a@my.lan", "b@my.lan"):
        defaults.get_by_label("Mail address").fill(mail)
        press(defaults, "Save")
        expect(defaults).to_contain_text("Saved.")
    defaults.get_by_label("Mail address").fill("mine@my.lan")
    change({"install.mailto": "theirs@my.lan", "install.country": "de"})
    expect(defaults.get_by_label("Country")).to_have_value("de")
    press(defaults, "Save")
    expect(defaults).to_contain_text(CHANGED)
    assert stored(lab, "install.mailto") == "theirs@my.lan"


def test_the_dialog_of_an_account_keeps_a_newer_role(lab, page, browser_errors):
    browser_errors.announce("status of 412")
    lab.call("PUT", "/api/accounts/anna@pve", {"role": "admin"})
    open_page(page, "/access")
    row = page.locator("#accounts tr", has_text="anna@pve")
    press(row, "Change")
    lab.call("PUT", "/api/accounts/anna@pve", {"role": "view"})
    press(page, "Save")
    expect(page.locator("dialog[open]")).to_contain_text(CHANGED)
    press(page, "Back")
    expect(row).to_contain_text("view")
    press(row, "Change")
    page.locator("#account-role").select_option("operate")
    press(page, "Save")
    expect(row).to_contain_text("operate")


@contextmanager
def before_script(page, path, script):
    """Opens a page, whose script arrives at the end of the block."""
    held = []
    page.route(f"**/static/{script}", lambda route: held.append(route), times=1)
    with page.expect_request(f"**/static/{script}"):
        page.goto(path, wait_until="commit")
    yield
    held[0].continue_()


def test_a_form_waits_for_its_script(lab, visit, browser_errors, screenshots):
    browser_errors.announce("status of 405")
    page = visit(lab, motion="reduce")
    host = lab.register(lab.machine(1))
    with before_script(page, f"/hosts/{host['id']}/add", "hosts/add.js"):
        press(page, "Inspect")
        press(page, "Inspect")
    expect(page.locator("#cancel-inspection-form")).to_be_visible()
    assert len(lab.call("GET", "/api/operations")["operations"]) == 1

    with before_script(page, "/settings", "settings/settings.js"):
        page.get_by_label("Mail address").fill("early@my.lan")
        press(page.locator("#defaults"), "Save")
    expect(page.locator("#defaults")).to_contain_text("Saved.")
    assert stored(lab, "install.mailto") == "early@my.lan"

    # A script that never runs.
    page.route("**/static/settings/settings.js", lambda route: route.fulfill(content_type="text/javascript"))
    page.reload()
    page.locator("#heartbeat-url").fill("http://127.0.0.1:1/secret")
    press(page.locator("#heartbeat"), "Save")
    expect(page.locator("h1")).to_have_text("Nothing was done")
    assert page.url == f"{lab.url}/settings"
    screenshots.observe(page, "a form without its script")
    page.get_by_role("link", name="Open the page again").click()
    expect(page.locator("h1")).to_have_text("Settings")
