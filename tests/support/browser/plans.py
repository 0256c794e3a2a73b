"""Changes each control of a plan, and compares the screen with the request that starts it."""

import json

from playwright.sync_api import expect

from provd.domain.text.channels import Channel, in_words_of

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
    request.pop("shown_losses", None)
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
