"""Adds the users and groups of the old system to those of the new one, which stay as they are."""

import re
from collections.abc import Iterable, Mapping, Sequence
from itertools import chain, count

from provd.host_os.config_backup.saved_system import SystemFiles

Table = dict[str, list[str]]

SHADOW = "etc/shadow"
_COLUMNS = {"etc/passwd": 7, SHADOW: 9, "etc/group": 4, "etc/gshadow": 4}


def names(system: SystemFiles) -> tuple[Sequence[str], Sequence[str]]:
    """Return the names of a system's users and groups in two lists: those of people, and system accounts."""
    rows = [*_table(system, "etc/passwd").values(), *_table(system, "etc/group").values()]
    people = [row[0] for row in rows if re.fullmatch(r"[1-5]?\d{4}|\d{6,}", row[2])]
    return people, [row[0] for row in rows if row[0] not in people]


def root_shell(system: SystemFiles) -> str:
    """Return root's login shell, or an empty text if it is unknown.

    It is not restored: provd could not log in if that shell were missing.
    """
    return _table(system, "etc/passwd").get("root", [""])[-1]


def root_hash(system: SystemFiles) -> str:
    """Return the hash of root's password, or an empty text. It includes the mark of a locked account."""
    return _table(system, SHADOW).get("root", ["", ""])[1]


def with_root_password(old: SystemFiles, shadow: Iterable[str]) -> str:
    """Return these lines of /etc/shadow as text, with the line for root from the old system."""
    others = (line for line in shadow if not line.startswith("root:"))
    return "".join(f"{line}\n" for line in (":".join(_table(old, SHADOW)["root"]), *others))


def merged(old: SystemFiles, new: SystemFiles) -> Mapping[str, str]:
    """Merge the old users and groups into the new system's passwd, group, shadow and gshadow files.

    Returns the text of each file that changes, by path. An account keeps its ID, unless the new system uses
    it.
    """
    tables = {path: _table(new, path) for path in _COLUMNS}
    users = tables["etc/passwd"]
    groups = tables["etc/group"]
    old_users = _table(old, "etc/passwd")
    old_groups = _table(old, "etc/group")
    _add(groups, old_groups)
    numbers = {row[2]: groups[name][2] for name, row in old_groups.items()}
    for row in old_users.values():
        row[3] = numbers.get(row[3], row[3])
    _add(users, old_users)
    for path in ("etc/shadow", "etc/gshadow"):
        for name, row in _table(old, path).items():
            tables[path].setdefault(name, row)
    for path in ("etc/group", "etc/gshadow"):
        for name, row in _table(old, path).items():
            members = f"{tables[path][name][3]},{row[3]}".split(",")
            tables[path][name][3] = ",".join(dict.fromkeys(filter(None, members)))
    return {
        path: "".join(":".join(row) + "\n" for row in table.values())
        for path, table in tables.items()
        if table != _table(new, path)
    }


def _add(table: Table, old: Table) -> None:
    """Add the `old` users or groups that `table` lacks to it, with a free ID where theirs is taken."""
    taken = {row[2] for row in table.values()}
    reserved = taken | {row[2] for row in old.values()}
    free = (number for number in map(str, chain(range(999, 99, -1), count(1000))) if number not in reserved)
    for name, row in old.items():
        if name not in table:
            table[name] = [*row[:2], next(free) if row[2] in taken else row[2], *row[3:]]


def _table(system: SystemFiles, path: str) -> Table:
    """Return the fields of each well-formed line in a file like /etc/passwd, by account name."""
    rows = (line.split(":") for line in system.lines(path))
    return {row[0]: row for row in rows if len(row) == _COLUMNS[path]}
