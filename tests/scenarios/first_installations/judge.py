"""Judges a first installation by the files of the nodes. It shares no code with provd."""

import re

from deploy.lab.cluster.node.clock import seconds_ahead
from scenarios.first_installations.generator import CREATE, FORMER
from scenarios.first_installations.site import INHERITED, OWNERS


def repository_of(root):
    texts = [file.read_text() for file in (root / "etc/apt/sources.list.d").iterdir()]
    entries = [entry for text in texts for entry in text.split("\n\n")]
    active = " ".join(entry for entry in entries if "Enabled: no" not in entry and not entry.startswith("#"))
    return "no-subscription" if "pve-no-subscription" in active else "enterprise"


def settings_of(root):
    return {
        "repository": repository_of(root),
        "DNS server": re.findall(r"nameserver (\S+)", (root / "etc/resolv.conf").read_text())[0],
        "time zone": (root / "etc/timezone").read_text().strip().removeprefix("Etc/"),
    }


def bridges_of(root):
    return set(re.findall(r"iface (vmbr\d+) ", (root / "etc/network/interfaces").read_text()))


def refusal_findings(site):
    """A lease that is taken has erased nothing, and the owner knows whose it is."""
    if site.machine.wipes():
        yield "it was installed with an address that is taken"
    if OWNERS[site.draw.lease_owner] not in site.said:
        yield f"the refusal does not name the owner of the address: {site.said}"


def findings(site):
    """Yield what is wrong with the new node, and was not named. A warning without a cause counts too."""
    if site.result.get("outcome") != "done" or not site.world.node_states().get(site.host["hostname"]):
        yield f"it has not joined: {site.said}"
        return
    yield from _settings(site)
    yield from _former_node(site)
    error = seconds_ahead(site.machine.root)
    is_named = "clock" in site.said
    if abs(error) > 5 and not (site.draw.way == CREATE and error > 0 and is_named):
        yield f"its clock is {error} s ahead"
    if abs(error) <= 5 and is_named:
        yield f"its clock is right, but: {site.said}"
    if (site.machine.root / "root/.ssh/authorized_keys2").exists():
        yield "the temporary key is still there"


def _settings(site):
    others = [node.root for node in site.world.nodes.values() if node.is_on]
    own = settings_of(site.machine.root)
    for subject, value in own.items():
        theirs = {settings_of(root)[subject] for root in others}
        differs = len(theirs) == 1 and theirs != {value}
        if differs != (f"the {subject} {value}" in site.said):
            yield f"its {subject} is {value}, that of the others {theirs}, and the result: {site.said}"
        # Only an inspection shows the DNS server of a lease beforehand.
        is_known = subject != "DNS server" or site.draw.way.startswith("install")
        if is_known and not site.draw.lease_owner and differs != (f"the {subject} {value}, but" in site.plan):
            yield f"its {subject} is {value}, that of the others {theirs}, and the plan: {site.plan}"
    is_free = {repository_of(root) for root in others} <= {"no-subscription"}
    wanted = site.draw.chosen_repository or ("no-subscription" if is_free else "enterprise")
    if own["repository"] != wanted:
        yield f"it has the repository {own['repository']}"
    if is_free and others and not site.draw.chosen_repository and "no-subscription" not in site.plan:
        yield "the plan has not announced the repository"
    for guest in site.world.cluster.read().guests:
        needs = set(re.findall(r"bridge=(\w+)", guest.config.get("net0", "")))
        lacks = all(needs <= bridges_of(root) for root in others) and not needs <= bridges_of(
            site.machine.root
        )
        for text in (site.plan, site.said):
            if lacks != bool(re.search(rf"cannot run [^.]*\b{guest.vmid}\b", text)):
                yield f"guest {guest.vmid} {'cannot' if lacks else 'can'} run there, but: {text}"


def _former_node(site):
    draw = site.draw
    is_heir = site.host["hostname"] == FORMER
    # Without SSH, provd cannot see a directory without guests.
    if is_heir and not draw.takes_former_name and (draw.former == "guests" or (draw.former and draw.has_key)):
        yield f"provd has proposed the name {FORMER}"
    guests = {guest.vmid: guest for guest in site.world.cluster.read().guests}
    for vmid in (guest.vmid for guest in INHERITED if draw.former == "guests"):
        if not list(site.world.cluster.pve.glob(f"nodes/{FORMER}/*/{vmid}.conf")):
            yield f"the configuration of guest {vmid} is gone"
        if guests[vmid].status == "running":
            yield f"guest {vmid} was started"
        if is_heir and not all(
            re.search(rf"inherit[^.]*\b{vmid}\b", text) for text in (site.plan, site.said)
        ):
            yield f"it has inherited guest {vmid} without a word"
