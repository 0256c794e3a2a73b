"""I1 for the owner's files and backups on a system disk.

`--yes` and a printed plan are no consent. Only an override of the check that names them is, or an operation
whose own confirmation gives the disk up: a replacement or an erasure.
"""

import json
import re

_PLACES = ("home/**/*", "srv/**/*", "opt/**/*", "var/lib/vz/dump/vzdump-*.zst")
_OPERATIONS = """
    SELECT operations.id, kind, outcome FROM operations JOIN hosts ON hosts.id = host_id
     WHERE hosts.mac = ? AND kind IN ('rebuild', 'replacement', 'wipe', 'decommission')
     ORDER BY operations.id DESC
"""
_OVERRIDES = "SELECT message FROM activity WHERE event = 'rebuild.overridden' AND operation_id = ?"
_ARCHIVES = """
    SELECT coalesce(unarchived, '[]') FROM steps JOIN safeguards USING (operation_id)
     WHERE operation_id = ? AND name = 'archive' AND outcome = 'done'
"""
_GIVE_UP_FILES = {"system", "unknown system", "settings", "backups", "way back"}


class OwnerFilesRule:
    def __init__(self, rows):
        self._rows = rows

    def erased_with(self, machine, disk):
        """Object to the files on this disk that get no copy, unless the owner has given them up."""
        if not machine.holds_system(disk):
            return []
        files = [file for place in _PLACES for file in machine.root.glob(place) if file.is_file()]
        paths = sorted(str(file.relative_to(machine.root)) for file in files)
        attempts = self._attempts(machine) if paths else []
        if not attempts or attempts[0][1] != "rebuild":
            return []
        for operation, _ in attempts:
            for (message,) in self._rows(_OVERRIDES, operation):
                if _GIVE_UP_FILES.intersection(re.search(r"checks: (.*?)\. ", message)[1].split(", ")):
                    return []
            for (left_out,) in self._rows(_ARCHIVES, operation):
                without_copy = (*json.loads(left_out), "var/lib/vz/dump/")
                paths = [path for path in paths if path.startswith(without_copy)]
        return [f"I1: /{path} of {machine.mac} is erased without a copy or an override" for path in paths]

    def _attempts(self, machine):
        """Return the ID and kind of the running operation, and of the attempts that it repeats."""
        attempts = []
        for operation, kind, outcome in self._rows(_OPERATIONS, machine.mac):
            if outcome == "done":
                break
            attempts.append((operation, kind))
        return attempts
