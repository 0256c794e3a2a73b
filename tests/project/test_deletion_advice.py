"""A volume ID means another volume on each node, so advice to delete one has to say where."""

import re
from pathlib import Path

ROOT = Path(__file__).parents[2]
WITHOUT_NODE = re.compile(r"`(?:pvesm free|zfs destroy|lvremove)[^`]*`(?!\s+on\s)")


def test_each_advice_that_deletes_a_volume_names_its_node():
    patterns = ("provd/**/*.py", "provd/**/*.sh", "provd/**/*.html", "deploy/docs/*.md")
    files = [file for pattern in patterns for file in ROOT.glob(pattern)]
    assert [(file.name, advice) for file in files for advice in WITHOUT_NODE.findall(file.read_text())] == []
