"""The names of the time zones in which an owner can enter a time window."""

from provd.domain.errors import Invalid
from provd.domain.provisioning.timezones import TIMEZONES

_OLD_NAMES = {
    "Africa/Asmera": "Africa/Asmara",
    "America/Buenos_Aires": "America/Argentina/Buenos_Aires",
    "America/Catamarca": "America/Argentina/Catamarca",
    "America/Coral_Harbour": "America/Atikokan",
    "America/Cordoba": "America/Argentina/Cordoba",
    "America/Godthab": "America/Nuuk",
    "America/Indianapolis": "America/Indiana/Indianapolis",
    "America/Jujuy": "America/Argentina/Jujuy",
    "America/Louisville": "America/Kentucky/Louisville",
    "America/Mendoza": "America/Argentina/Mendoza",
    "Asia/Calcutta": "Asia/Kolkata",
    "Asia/Choibalsan": "Asia/Ulaanbaatar",
    "Asia/Katmandu": "Asia/Kathmandu",
    "Asia/Rangoon": "Asia/Yangon",
    "Asia/Saigon": "Asia/Ho_Chi_Minh",
    "Atlantic/Faeroe": "Atlantic/Faroe",
    "Etc/UTC": "UTC",
    "Europe/Kiev": "Europe/Kyiv",
    "Pacific/Enderbury": "Pacific/Kanton",
    "Pacific/Ponape": "Pacific/Pohnpei",
    "Pacific/Truk": "Pacific/Chuuk",
}
"""Browsers still report these, but the tzdata of Debian 13 lacks them."""
_NAMES = {name.lower(): _OLD_NAMES.get(name, name) for name in (*TIMEZONES, *_OLD_NAMES)}


def parse_zone(text: str) -> str:
    """Return the present name of a time zone that is written in any letter case, or raise `Invalid`."""
    if (name := _NAMES.get(text.strip().lower())) is None:
        raise Invalid(f"{text[:40]!r} is not a time zone: use a name like Europe/Vienna, or UTC", "timezone")
    return name
