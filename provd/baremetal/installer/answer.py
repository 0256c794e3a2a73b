"""Builds the answer file for the unattended installation of one machine. `plan.py` chooses its values.

The installer uses the first device that matches a filter. So every selection must be exact: one property per
device, full device paths, an address with its prefix length. Source: the answer schema of the Proxmox
installer 8.4 to 9.2.
"""

import tomli_w
from attrs import asdict

from provd.baremetal.images.installer_mode import TOKEN_SINCE
from provd.baremetal.installer.disk_setup import disk_selector
from provd.baremetal.installer.reports import SystemInfo
from provd.domain.baremetal.hardware import Link, management_link
from provd.domain.disks.selection import DiskSelection
from provd.domain.errors import CannotInstall, Invalid
from provd.domain.hosts import Mac
from provd.domain.provisioning.disk_options import options_key
from provd.domain.provisioning.install_plan import InstallPlan, check_plan
from provd.domain.text import wording
from provd.domain.text.secrets import Secret
from provd.domain.text.untrusted_json import one_line

OLDEST_RELEASE = (8, 4)
"""The first release that supports kebab-case keys. The old spelling is deprecated."""

ASSUMED_RELEASE = (9, 2)
"""The release that is assumed if that of the installer is unknown."""

NO_MANAGEMENT_NIC = "the machine has no management NIC"

Table = dict[str, object]


def build_answer(
    plan: InstallPlan,
    machine: SystemInfo,
    *,
    boot_mac: Mac,
    webhook_url: str,
    webhook_token: Secret,
    first_boot_url: str,
    fingerprint: str = "",
    disks: DiskSelection | None = None,
) -> str:
    """Build the TOML text of an answer file.

    Raises `CannotInstall` if the plan does not fit the machine or its installer.

    `boot_mac` is the registered MAC of the host, `fingerprint` that of provd's HTTPS certificate. The text
    contains the hash of the root password. Without `disks`, it is for a machine that provd has not seen.
    """
    if machine.product != plan.product:
        raise CannotInstall(
            f"the machine booted the installer {one_line(machine.product)!r} instead of {plan.product}"
        )
    if machine.installer < OLDEST_RELEASE:
        raise CannotInstall(
            f"the machine booted the installer of {plan.product.label} {wording.release(machine.release)}. "
            f"provd needs that of Proxmox VE {wording.release(OLDEST_RELEASE)} or later. Import a newer ISO"
        )
    try:
        check_plan(plan)
    except Invalid as exc:
        raise CannotInstall(str(exc)) from exc
    pin = {"cert-fingerprint": fingerprint} if fingerprint else {}
    sections: Table = {
        "global": _global(plan),
        "network": _network(plan, machine, boot_mac),
        "disk-setup": _disk_setup(plan, disks or DiskSelection(names=plan.disks)),
        "post-installation-webhook": _webhook(machine.installer, webhook_url, webhook_token) | pin,
        "first-boot": {"source": "from-url", "ordering": "fully-up", "url": first_boot_url} | pin,
    }
    return tomli_w.dumps(sections)


def management_mac(plan: InstallPlan, machine: SystemInfo, boot_mac: Mac) -> Mac:
    """Return the MAC of the management NIC. Raises `CannotInstall` if the machine does not have it.

    With DHCP the installer ignores this choice and uses the NIC with the default route. The installation
    report has the actual one.
    """
    return _management_link(plan, machine, boot_mac).mac


def _management_link(plan: InstallPlan, machine: SystemInfo, boot_mac: Mac) -> Link:
    """Return the NIC that the plan names, or the one with `boot_mac` if it names none.

    Raises `CannotInstall` if the machine does not have it.
    """
    mac = plan.management_mac or boot_mac
    if link := management_link(machine.links, plan.management_nic, mac):
        return link
    present = ", ".join(one_line(f"{link.name} ({link.mac})", 60) for link in machine.links[:16])
    advice = ""
    if plan.management_nic:
        advice = (
            ". Correct management_nic in its server type (in server-types.yaml, or under Settings), or "
            f"remove this optional key to use {mac}"
        )
    elif plan.management_mac:
        advice = ". The installer may lack its driver: name another NIC as management_nic in its server type"
    raise CannotInstall(f"{NO_MANAGEMENT_NIC} {plan.management_nic or mac}, only {present or 'none'}{advice}")


def _global(plan: InstallPlan) -> Table:
    """Return the answer file's table `global`: FQDN, locale, mail address and root's credentials."""
    table: Table = {
        "fqdn": plan.fqdn,
        "country": plan.country,
        "keyboard": plan.keyboard,
        "timezone": plan.timezone,
        "mailto": plan.mailto,
        "root-password-hashed": plan.root_password_hash.reveal(),
        "reboot-on-error": plan.reboot_on_error,
    }
    if plan.root_ssh_keys:
        table["root-ssh-keys"] = list(plan.root_ssh_keys)
    return table


def _network(plan: InstallPlan, machine: SystemInfo, boot_mac: Mac) -> Table:
    """Return the answer file's table `network`: a static address on the management NIC, or DHCP."""
    link = _management_link(plan, machine, boot_mac)
    if plan.address is not None:
        return {
            "source": "from-answer",
            "cidr": plan.address.cidr.with_prefixlen,
            "gateway": str(plan.address.gateway),
            "dns": str(plan.address.dns),
            # Filter by MAC, because NIC names differ between kernels.
            "filter": {"ID_NET_NAME_MAC": f"enx{str(link.mac).replace(':', '')}"},
        }
    # No interface-name-pinning: it renames all NICs that are not in its mapping.
    return {"source": "from-dhcp"}


def _disk_setup(plan: InstallPlan, disks: DiskSelection) -> Table:
    """Return the answer file's table `disk-setup`: the file system, its options, and the disks to erase."""
    table: Table = {"filesystem": plan.filesystem, **disk_selector(disks)}
    options = {"raid": plan.raid, **(asdict(plan.disk_options) if plan.disk_options else {})}
    if given := {key.replace("_", "-"): value for key, value in options.items() if value is not None}:
        table[options_key(plan.filesystem)] = given
    return table


def _webhook(release: tuple[int, int], url: str, token: Secret) -> Table:
    """Return the answer file's table for the post-installation webhook, with its URL and token.

    The token goes into `auth-token` if the release supports it, because the installer shows the URL on its
    console.
    """
    if release >= TOKEN_SINCE:
        return {"url": url, "auth-token": token.reveal()}
    return {"url": f"{url}?token={token.reveal()}"}
