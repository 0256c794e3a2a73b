"""`interface.txt` has today's interface, so that each change of it shows in the diff.

A line that disappears or changes breaks programs, and so does a new line with `requires`. To write the file:

    PROVD_WRITE_MANUAL=1 deploy/test tests/scenarios/compat/test_interface.py
"""

import os
from pathlib import Path

from package.web.page_lab import register
from provd.domain.health import Reading
from provd.store.monitoring import node_readings
from scenarios.compat.declared import declared

INTERFACE = Path(__file__).with_name("interface.txt")


async def test_the_file_has_the_declared_interface(parts):
    await register(parts, "pve1")
    await parts.app_state.change(lambda change: node_readings.replace_all(change.db, {"pve1": Reading()}))
    current = set(declared(parts))
    if os.environ.get("PROVD_WRITE_MANUAL"):
        INTERFACE.write_text("".join(f"{line}\n" for line in sorted(current)))
    written = set(INTERFACE.read_text().splitlines())
    changes = [f"{'gone' if line in written else 'new'}: {line}" for line in sorted(written ^ current)]
    assert not changes, "\n".join(["If you mean this, run this test with PROVD_WRITE_MANUAL=1:", *changes])
