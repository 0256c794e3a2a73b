"""Records which lines and branches of provd each test takes, and chooses the scenarios that can wait.

deploy/test -m 'scenario and (full or soak_scenarios) and not core' -n 4 --branches=DIR
deploy/test -m 'core or quick' -n 3 --other-branches=DIR
.venv/bin/python tests/support/branches.py DIR >tests/support/soak_scenarios.txt
"""

import os
import sys
from collections import Counter
from contextlib import contextmanager
from hashlib import sha256
from pathlib import Path
from sys import monitoring

import pytest

SOURCE = f"{Path(__file__).parents[2] / 'provd'}/"
RECORD = "PROVD_BRANCHES"
"""The variable with the file of the running test, so that its `provd` commands add to it."""
ALWAYS = ("scenarios/compat/",)
"""They take the same branches, but each with the stored data of another release."""
SLOW_SECONDS = 3
"""A scenario that takes less CPU time stays in the full run."""
TOOL = monitoring.COVERAGE_ID
EVENTS = monitoring.events


def pytest_addoption(parser):
    parser.addoption("--branches", type=Path, metavar="DIR", help="record the branches that each test takes")
    parser.addoption("--other-branches", type=Path, metavar="DIR", help="record those of the whole run")


@pytest.hookimpl(wrapper=True)
def pytest_runtestloop(session):
    if not (directory := session.config.option.other_branches):
        return (yield)
    with pytest.MonkeyPatch.context() as patch:
        patch.setenv(RECORD, str(directory.resolve() / "others"))
        with recorded():
            return (yield)


@pytest.hookimpl(wrapper=True)
def pytest_runtest_protocol(item):
    if not (directory := item.config.option.branches):
        return (yield)
    directory.mkdir(parents=True, exist_ok=True)
    file = directory.resolve() / sha256(item.nodeid.encode()).hexdigest()
    file.unlink(missing_ok=True)
    before = sum(os.times()[:4])
    with pytest.MonkeyPatch.context() as patch:
        patch.setenv(RECORD, str(file))
        with recorded():
            result = yield
    with (directory / "seconds").open("a") as index:
        index.write(f"{file.name} {sum(os.times()[:4]) - before:.1f} {item.nodeid.removeprefix('tests/')}\n")
    return result


@contextmanager
def recorded():
    """Append the places that provd's code reaches in this block to the file of the test, if it has one."""
    if (file := os.environ.get(RECORD)) is None:
        yield
        return
    places = set()

    def start(code, _offset):
        if code.co_filename.startswith(SOURCE):
            monitoring.set_local_events(TOOL, code, EVENTS.LINE | EVENTS.BRANCH_LEFT | EVENTS.BRANCH_RIGHT)
        return monitoring.DISABLE

    def reach(code, *place):
        places.add(f"{code.co_filename.removeprefix(SOURCE)}:{code.co_firstlineno}:{place}\n")
        return monitoring.DISABLE

    if monitoring.get_tool(TOOL) is None:
        monitoring.use_tool_id(TOOL, "branches")
    monitoring.register_callback(TOOL, EVENTS.PY_START, start)
    for event in (EVENTS.LINE, EVENTS.BRANCH_LEFT, EVENTS.BRANCH_RIGHT):
        monitoring.register_callback(TOOL, event, reach)
    monitoring.set_events(TOOL, EVENTS.PY_START)
    monitoring.restart_events()
    try:
        yield
    finally:
        monitoring.clear_tool_id(TOOL)
        with Path(file).open("a") as record:
            record.write("".join(places.copy()))


def can_wait(seconds, places):
    """Return the slow tests whose places are all reached by tests that stay. The slowest go first."""
    takers = Counter(place for reached in places.values() for place in reached)
    waiting = []
    for test in sorted(seconds, key=seconds.get, reverse=True):
        may_wait = seconds[test] >= SLOW_SECONDS and not test.startswith(ALWAYS)
        if may_wait and all(takers[place] > 1 for place in places[test]):
            takers.subtract(places[test])
            waiting.append(test)
    return sorted(waiting)


def main(directory):
    seconds = {}
    places = {}
    for line in Path(directory, "seconds").read_text().splitlines():
        name, spent, test = line.split(" ", 2)
        seconds[test] = float(spent)
        places[test] = set(map(sys.intern, Path(directory, name).read_text().splitlines()))
    others = set(Path(directory, "others").read_text().splitlines())
    places = {test: reached - others for test, reached in places.items()}
    waiting = can_wait(seconds, places)
    print("\n".join(waiting))
    total = sum(seconds.values())
    left = total - sum(seconds[test] for test in waiting)
    print(
        f"{len(waiting)} of {len(seconds)} wait. {left / 60:.0f} of {total / 60:.0f} minutes stay.",
        file=sys.stderr,
    )


if __name__ == "__main__":
    main(*sys.argv[1:])
