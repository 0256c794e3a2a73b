"""Reads how the settings of a node differ from its profile.

Each function stands for one script of `provd.host_os.scripts`, and returns what that script would change.
"""

import re
from collections.abc import Sequence

from provd.domain.errors import Invalid, ProfileFailed
from provd.domain.provisioning.drift import Drift
from provd.domain.provisioning.network import Interface, find_management, interfaces_file
from provd.domain.provisioning.profile import Acme, Profile, Repositories
from provd.domain.provisioning.ssh_keys import short_key
from provd.domain.text.untrusted_json import one_line
from provd.host_os import scripts
from provd.host_os.drift import differs, in_one_line, interrupted
from provd.host_os.restore.interfaces import stanzas
from provd.host_os.scripts import Run, read_script
from provd.host_os.sources import preview_sources

_PUBLIC = re.compile(r"\S*|(address|netmask|gateway|mtu|hwaddress|(bridge|bond|vlan)[-_]\S+) .*")

_SHOW = 'show() { [ ! -e "$r/$1" ] || sed -n "$2" "$r/$1"; }\n'
_NTP = """\
show etc/chrony/chrony.conf 's/^pool  *\\([^ ]*\\).*/\\1/p' || exit
show etc/chrony/sources.d/provd.sources 's/^server \\(.*\\) iburst$/\\1/p; t; p'
"""
_KEYS = f"show root/.ssh/authorized_keys2 {scripts.PRINT_OUR_KEYS}"


async def network(run: Run, interfaces: Sequence[Interface]) -> list[Drift]:
    """Return a difference for each interface whose options would change, or else one for the file."""
    present = await read_script(run, 'cat "$r/etc/network/interfaces"')
    try:
        wanted = interfaces_file(interfaces, find_management(present))
    except Invalid as exc:
        raise ProfileFailed(str(exc)) from exc
    old, new = _options_by_interface(present), _options_by_interface(wanted)
    found = [
        Drift(f"network {name}", _public(old.get(name, ())), _public(new.get(name, ())))
        for name in dict.fromkeys([*old, *new])
        if sorted(old.get(name, ())) != sorted(new.get(name, ()))
    ]
    if found or present == wanted:
        return found
    return [Drift("network", "these interfaces, in a file with other lines", "the file of the profile")]


def _public(options: Sequence[str]) -> str:
    """Return the options of an interface, without the values that may hold a password."""
    return in_one_line([line if _PUBLIC.fullmatch(line) else f"{line.split()[0]} …" for line in options])


def _options_by_interface(text: str) -> dict[str, list[str]]:
    options: dict[str, list[str]] = {}
    for stanza in stanzas(text):
        lines = [stanza.method, *(f"{key} {value}" for key, value in stanza.options)]
        options.setdefault(one_line(stanza.name), []).extend(lines)
    return options


async def dns(run: Run, servers: Sequence[str]) -> list[Drift]:
    return differs("DNS servers", (await read_script(run, scripts.DNS_SERVERS)).split(), servers)


async def ntp(run: Run, servers: Sequence[str]) -> list[Drift]:
    found = differs("time servers", await _lines(run, _NTP), servers)
    return found or await interrupted(run, "time servers", "ntp")


async def repositories(run: Run, wanted: Repositories, key: str | None) -> list[Drift]:
    """Compare the repositories and the subscription key. The differences do not show a key."""
    setting = "package repositories"
    sources = await preview_sources(run, wanted)
    found = []
    if sources.would_change:
        old = f"{wanted}, but not for each entry" if sources.repository == wanted else sources.repository
        found.append(Drift(setting, old, wanted))
    if key and key not in (status := await read_script(run, "pvesubscription get")):
        found.append(
            Drift("subscription key", "another one" if "key:" in status else "", "that of the profile")
        )
    return found or await interrupted(run, setting, "repositories")


async def packages(run: Run, profile: Profile) -> list[Drift]:
    script = scripts.MISSING_PACKAGES + 'echo "$missing"'
    missing = await read_script(
        run, script, "microcode" if profile.microcode else "", *profile.packages or ()
    )
    return [Drift(f"package {name}", "", "installed") for name in missing.split()]


async def ssh_keys(run: Run, keys: Sequence[str]) -> list[Drift]:
    """Return a difference for each key that the profile adds, or has had earlier."""
    present = await _lines(run, _KEYS)
    return [
        *(Drift("SSH key", short_key(key), "") for key in present if key not in keys),
        *(Drift("SSH key", "", short_key(key)) for key in keys if key not in present),
    ]


async def certificate(run: Run, acme: Acme) -> list[Drift]:
    has_one = await read_script(run, '[ ! -e "$r/etc/pve/local/pveproxy-ssl.pem" ] || echo yes')
    return [] if has_one else [Drift("ACME certificate", "", f"ordered with the account {acme.account}")]


async def _lines(run: Run, script: str) -> list[str]:
    return (await read_script(run, _SHOW + script)).splitlines()
