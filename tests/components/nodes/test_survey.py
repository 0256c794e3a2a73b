"""The survey sees each kind of change. Otherwise a rebuild could pass because the judge is blind."""

from components.nodes.judge import judge
from components.nodes.node import needs_nodes, new_node
from components.nodes.owner import CHANGES, Owner
from components.nodes.survey import survey

pytestmark = needs_nodes

EXPECTED = {
    "held-kernel": ("proxmox-default-kernel", "hold was True"),
    "marked-manual": ("libsasl2-2", "manual was True"),
    "aliases": ("/etc/aliases", "other content"),
    "boot-menu": ("GRUB_TIMEOUT", "was GRUB_TIMEOUT=1"),
    "shared-group": ("root in video", "is missing"),
    "packaged-capability": ("/usr/bin/ss", "security.capability"),
    "statoverride": ("/usr/bin/su", "owner was root:adm"),
    "directory-mode": ("/etc/cron.hourly", "mode was 700"),
    "empty-directories": ("/mnt/usb", "is missing"),
}


def test_sees_the_changes_of_an_owner_and_nothing_else():
    owner = Owner()
    with new_node() as node:
        owner.customize(node, [CHANGES[name] for name in (*EXPECTED, "acl", "hard-links")], "")
        old = survey(node)
    with new_node() as node:
        new = survey(node)
    findings = judge(old, new, new, forecast=None)

    for subject, detail in EXPECTED.values():
        assert [finding for finding in findings if finding.subject == subject and detail in finding.detail], (
            subject
        )
    assert old.files["/etc/aliases.db"] != new.files["/etc/aliases.db"]
    assert ":backup:4" in old.files["/usr/local/etc/reports/today"].attributes[0]
    assert old.files["/usr/local/bin/pack"].hard_links == ("/usr/local/bin/unpack",)
    assert [
        finding
        for finding in findings
        if finding.subject[0] == "/" and owner.cause(finding.subject) == "unknown"
    ] == []
