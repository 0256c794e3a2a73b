"""The facts of a rebuild for a given network configuration."""

from attrs import evolve

from package.provisioning.preflight.rebuild_facts import GOOD, MAC, STATIC, options
from provd.domain.provisioning.profile import NO_PROFILE
from provd.domain.provisioning.restore import Restore
from provd.host_os.config_backup.saved_system import SystemFiles
from provd.host_os.config_backup.storage.tar import Entry
from provd.host_os.restore.plan import RestorePlan
from provd.provisioning.preflight.fact_groups import Restoration

PLAIN = "vmbr0: @, bridge-ports lan"


def system(short=PLAIN, address=STATIC, files=()):
    """In `short`, a semicolon ends a stanza, a comma ends a line, and @ is the management address."""
    short = short.replace("@", f"address {address.cidr}, gateway {address.gateway}")
    text = "".join(f"iface {part.replace(':', ' inet static,')}\n" for part in short.split("; "))
    texts = {
        "etc/network/interfaces": text.replace(",", "\n"),
        "etc/resolv.conf": f"nameserver {address.dns}\n",
        "provd/cards": f"lan {MAC}\nsan 02:00:00:00:00:0b\n",
    }
    return SystemFiles({path: Entry.of(text) for path, text in (texts | dict(files)).items()})


def facts_of(old, address=STATIC, *, runs=True, restore=Restore.ESSENTIALS):
    plan = RestorePlan(old, restore, NO_PROFILE, frozenset(), 0)
    return evolve(
        options(address=address),
        plan=evolve(GOOD.plan, address=address, management_nic=None),
        restoration=Restoration(restore=restore, present=old if runs else None, plan=plan),
    )
