"""The commands in the manual's blocks `console`, and how their output is compared."""

import re

from provd.admin.manual.pages import pages


def commands_of(page):
    for block in re.findall(r"```console\n(.*?)```", pages()[page].text, re.DOTALL):
        for part in re.split(r"(?m)^\$ provd ", block.replace("192.168.1.", "127.77.1."))[1:]:
            yield part.partition("\n")[::2]


def simplified(text):
    return re.sub(r"\d+", "0", " ".join(text.split()))


def first_missing(shown, printed):
    """Return the first part of the manual's output that was not printed in its order, or None."""
    rest = simplified(printed)
    for part in filter(None, map(simplified, re.split(r"…|\n", shown))):
        _, found, rest = rest.partition(part)
        if not found:
            return part
    return None
