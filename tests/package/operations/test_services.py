"""Steps get the objects of packages by their class, which mypy cannot compare with what the start adds."""

import re
from pathlib import Path

import provd


async def test_the_start_adds_exactly_the_services_that_steps_use(parts):
    sources = [file.read_text() for file in Path(provd.__file__).parent.rglob("*.py")]
    used = {name for source in sources for name in re.findall(r"\bservices\[([A-Z]\w+)\]", source)}
    assert used == {kind.__name__ for kind in parts.sequencer.services.by_class}
