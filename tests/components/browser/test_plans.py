"""The one dialog: what it shows is what it sends, and it keeps nothing when it closes."""

import json
import time

from playwright.sync_api import expect

from deploy.lab.cluster.state import Guest, Storage
from deploy.lab.machine.packages import KERNEL, offer_updates
from provd.domain.text.channels import Channel, in_words_of
from support.browser.homelab import open_homelab
from support.browser.pages import open_page
from support.daemon.new_machine import inspect_beside_a_mirror

SCREEN = """form => [...form.querySelectorAll("input[name], select")]
    .filter((it) => it.name && it.type !== "hidden")
    .map((it) => ({id: it.id, name: it.name, type: it.type, value: it.value, off: it.dataset.off,
        checked: it.checked, vmid: it.closest("fieldset[name]")?.elements.vmid.value,
        others: [...it.options ?? []].filter((option) => !option.selected).map((option) => option.value)}))"""
TEXTS = {"window": "22:00-06:00", "timezone": "Europe/Vienna", "hostname": "renamed", "vlan": "7"}


def screen(page):
    expect(page.locator("#plan-verdict")).not_to_contain_text("Checking")
    return {control["id"]: control for control in page.locator("#plan-form").evaluate(SCREEN)}


def change(page, control):
    """Give the control another value, and return whether there is one."""
    page.locator("#plan-form details").evaluate_all("folds => folds.forEach((it) => { it.open = true; })")
    field = page.locator(f"[id='{control['id']}']")
    if control["type"] == "checkbox":
        field.click()
    elif control["others"]:
        field.select_option(control["others"][-1])
    elif control["name"] in TEXTS:
        field.fill(TEXTS[control["name"]])
        field.blur()
    else:
        return False
    return True


def start_request(page):
    """Press the button without its confirmations. Returns the URL and the body, which provd does not get."""
    form = page.locator("#plan-form")
    url = form.get_attribute("data-start").split()[1]
    page.route(lambda wanted: wanted.endswith(url), lambda route: route.fulfill(status=418), times=1)
    form.evaluate("form => { form.noValidate = true; }")
    with page.expect_request(lambda request: request.url.endswith(url)) as sent:
        page.locator("#plan-go").click()
    expect(form.locator("[data-part=alert]")).to_contain_text("418")
    return sent.value.post_data_json


def assert_sends_the_screen(page, lab):
    controls = screen(page)
    if not page.locator("#plan-go").is_enabled():
        return False
    request = start_request(page)
    for control in controls.values():
        fields = request
        if control["vmid"]:  # A guest that stays has no entry.
            fields = next((one for one in request["guests"] if one["vmid"] == int(control["vmid"])), None)
        key, _, part = control["name"].partition(".")
        if fields is None or (control["vmid"] and control["value"] == '""'):
            continue
        sent = fields.get(key, {}).get(part) if part else fields.get(key)
        if control["type"] == "checkbox":
            shown, other = map(
                json.loads, (control["value"], control["off"])[:: 1 if control["checked"] else -1]
            )
            if isinstance(shown, list):
                assert set(shown) <= set(sent), control
                assert set(other).isdisjoint(sent), control
            else:
                assert sent == shown, control
        elif control["type"] == "select-one":
            assert (sent or None) == (json.loads(control["value"]) or None), control
        elif control["value"]:
            assert str(sent) == control["value"], control

    form = page.locator("#plan-form")
    kept = json.loads(form.get_attribute("data-request"))
    plan = lab.call("POST", form.get_attribute("data-plan"), kept | request)
    text = form.text_content()
    for line in (plan["effect"], *(line for lines in plan["losses"].values() for line in lines)):
        assert in_words_of(Channel.PAGE, line).replace("`", "") in text
    return True


def try_each_control(page, lab, opens):
    """Change each control in turn, and then undo that by opening the plan again. Returns their names."""
    opens()
    first = screen(page)
    can_start = assert_sends_the_screen(page, lab)
    tried = set()
    while untried := [control for control in screen(page).values() if control["id"] not in tried]:
        before = untried[0]
        tried.add(before["id"])
        if change(page, before):
            assert screen(page).get(before["id"]) != before
            can_start |= assert_sends_the_screen(page, lab)
            if (
                before["type"] == "checkbox"
                and not page.locator("#plan-go").is_enabled()
                and before["checked"]
            ):
                change(page, before)
    assert can_start
    page.keyboard.press("Escape")
    opens()
    assert screen(page) == first
    page.keyboard.press("Escape")
    return {name.removeprefix("plan-") for name in tried}


def test_each_control_of_each_dialog(tmp_path, visit, browser_errors):
    browser_errors.announce("status of 418")
    browser_errors.tolerate("status of 4(09|22)")
    with open_homelab(tmp_path / "lab", nodes=2, trusted=True) as lab:
        lab.start()
        machine = lab.world.node_machine(3)
        lab.do(lab.world.register_node, machine)
        lab.do(lab.world.power_on_node, machine)
        offer_updates(machine.root, KERNEL)
        backup = {"nas:backup/vzdump-qemu-101-2026_01_01-03_00_00.vma.zst": time.time()}
        with lab.world.cluster.edit() as state:
            state.storages += [
                Storage(storage="nas", type="nfs", content="backup", shared=True, backups=backup),
                Storage(storage="local-lvm", type="lvmthin"),
            ]
            state.guests += [
                Guest(vmid=100, node="pve3", type="lxc"),
                Guest(vmid=101, node="pve3", config={"scsi0": "local-lvm:vm-101-disk-0,size=1G"}),
            ]
        lab.call("POST", "/api/cluster")
        lab.call("POST", "/api/hosts/1/snapshots")
        page = visit(lab)

        def controls_of(name):
            return try_each_control(page, lab, lambda: page.locator(f"#open-{name}").dispatch_event("click"))

        open_page(page, "/hosts/1")
        consents = {"restart_guests", "shut_down_guests"}
        assert controls_of("update") == {"restart_hosts", *consents}
        assert controls_of("restart") == controls_of("rehearse") == consents
        assert controls_of("maintenance") == {"restart_guests"}
        assert controls_of("move") >= {"back_up_guests", "backup_storage", "leave_behind"}
        assert controls_of("rebuild") >= {"drain", "keep_root_password", "restore", "test_minutes"}
        assert controls_of("remove") == set()
        open_page(page, "/updates")
        assert controls_of("update") >= {"hosts-1", "window", "timezone"}
        assert controls_of("restart") >= {"hosts-1", *consents}

        def renew():
            page.locator("#renew-1").check()
            page.locator("#renew-form [type=submit]").click()

        open_page(page, "/cluster")
        page.locator("#renew > summary").click()
        assert try_each_control(page, lab, renew) >= {"keep_root_password", "restore", "window"}

        lab.do(lab.world.power_off, machine)
        lab.call("POST", "/api/cluster")
        open_page(page, "/hosts/1")
        assert controls_of("rescue") >= {"old_system_is_off", "comes-101", "target-101"}
        assert controls_of("replace") >= {"old_system_is_off", "restore_guests-101", "restore"}
        assert lab.call("GET", "/api/operations")["operations"] == []


def test_each_control_of_an_installation(lab, page, browser_errors):
    browser_errors.announce("status of 418")
    _, host = lab.do(inspect_beside_a_mirror, lab.world)

    def opens():
        open_page(page, f"/hosts/{host['id']}/add")

    assert try_each_control(page, lab, opens) >= {"hostname", "dhcp", "filesystem", "disks-S6B0NX0"}


def test_a_plan_whose_losses_have_grown_is_shown_again(tmp_path, visit, browser_errors):
    browser_errors.announce("status of 409", "status of 422")
    with open_homelab(tmp_path / "lab", nodes=2, trusted=True) as lab:
        lab.start()
        machine = lab.world.node_machine(3)
        lab.do(lab.world.register_node, machine)
        lab.do(lab.world.power_on_node, machine)
        lab.call("POST", "/api/cluster")
        page = visit(lab)
        open_page(page, "/updates")
        page.locator("#open-restart").click()
        go = page.locator("#plan-go")

        page.get_by_text("Options", exact=True).click()
        window = page.get_by_role("dialog").get_by_label("only between")
        window.fill("late")
        page.get_by_role("dialog").get_by_label("may be shut down").check()
        expect(window).to_have_attribute("aria-invalid", "true")
        expect(go).to_be_disabled()
        window.fill("")
        expect(go).to_be_enabled()

        with lab.world.cluster.edit() as state:
            state.guests.append(Guest(vmid=100, node="pve3", name="new", type="lxc"))
        go.click()
        expect(page.locator("#plan-form [data-part=alert]")).to_contain_text(
            "New: pve3 interrupts CT 100 (new)"
        )
        expect(page.locator("#plan-changes")).to_contain_text("CT 100 (new)")
        assert lab.call("GET", "/api/cluster/renewal")["renewal"] is None
        go.click()
        expect(page.locator("#renewal")).to_be_visible()
