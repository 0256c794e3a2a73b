"""Settings and fixtures of all tests."""

import gc
import os
import sqlite3
import sys
from collections.abc import AsyncIterator, Iterator, Sequence
from contextlib import closing
from pathlib import Path

import pytest
from hypothesis import settings

from package.web.page_lab import config_in
from provd.baremetal.images import mirror
from provd.config.provisioning import load_config
from provd.parts import Parts
from provd.store import database
from provd.store.database import Db, Store, open_store
from provd.wiring import open_parts
from support import core, known_warnings, tiers

pytest_plugins = ["support.simulator.plugin", "support.branches"]

# The duration of an example depends on how busy the machine is.
settings.register_profile("untimed", deadline=None, derandomize=True)
settings.load_profile("untimed")


@pytest.fixture(scope="session", autouse=True)
def quick_databases() -> Iterator[None]:
    """Migrate one new database per process and copy it for the rest: migrating is slower than most tests."""
    migrate = database.migrate
    steps = database.migrations()
    with (
        closing(sqlite3.connect(":memory:", isolation_level=None, check_same_thread=False)) as empty,
        pytest.MonkeyPatch.context() as patch,
    ):
        migrate(empty, steps)

        def copy_or_migrate(db: database.Db, to: Sequence[str]) -> None:
            if database.schema_version(db) == 0 and to == steps:
                empty.backup(db)
            else:
                migrate(db, to)

        patch.setattr(database, "migrate", copy_or_migrate)
        yield


@pytest.fixture(scope="session", autouse=True)
def no_real_mirror() -> Iterator[None]:
    """No test contacts Proxmox, even if its configuration names no mirror."""
    with pytest.MonkeyPatch.context() as patch:
        patch.setattr(mirror, "PROXMOX", "http://127.0.0.1:0")
        yield


@pytest.fixture
def store(tmp_path: Path) -> Iterator[Store]:
    """An empty database."""
    with open_store(tmp_path / "provd.db") as store:
        yield store


@pytest.fixture
def db(store: Store) -> Db:
    """For functions that usually get one in a transaction."""
    return store.read(lambda db: db)


@pytest.fixture
async def parts(tmp_path: Path) -> AsyncIterator[Parts]:
    """Every part of provd, with auth off and without listeners."""
    config = load_config(config_in(tmp_path), {"STATE_DIRECTORY": str(tmp_path / "state")})
    async with open_parts(config, {}) as parts:
        yield parts


GC_THRESHOLDS = gc.get_threshold()
WORKERS = {
    "components/firmware": 0,
    "components/nodes": 0,
    "components/service": 1,
    "package/baremetal/live_system": 1,
    "scenarios/ok_to_stop/test_gate.py": 1,
    "scenarios/cluster/test_rollout.py": 1,
    "components/browser": 2,
    "scenarios/year": 2,
    "scenarios/homelabs/test_seeds.py": 3,
    "scenarios/steps": 3,
    "scenarios/updates": 3,
    "scenarios/service/test_database_trouble.py": 2,
    "scenarios/ok_to_stop/test_unknown_is_not_safe.py": 2,
}
"""Long tests, and the worker that begins with them. All but the first share the other scenarios."""


@pytest.hookimpl(wrapper=True)
def pytest_cmdline_main(config: pytest.Config) -> Iterator[None]:
    """Without a choice of tests, run the core, in parallel unless the options need a single process."""
    option = config.option
    has_choice = (
        option.markexpr or option.keyword or option.sample or option.real_sockets or _has_paths(config)
    )
    if not has_choice and config.getoption("lf", False):
        option.last_failed_no_failures = "none"  # By default, it would be all tests of all tiers.
    elif not has_choice:
        option.markexpr = "core"
        is_single = option.usepdb or option.trace or option.capture == "no" or hasattr(config, "workerinput")
        if config.getoption("numprocesses", 0) is None and not is_single:
            option.numprocesses = min(len(os.sched_getaffinity(0)), core.MOST_WORKERS)
            option.dist = "worksteal"
    return (yield)


def _has_paths(config: pytest.Config) -> bool:
    """Whether arguments or the working directory choose the tests."""
    if config.args_source is pytest.Config.ArgsSource.INVOCATION_DIR:
        return config.invocation_params.dir != Path(__file__).parent
    return config.args_source is pytest.Config.ArgsSource.ARGS


def _is_core_run(config: pytest.Config) -> bool:
    return config.option.markexpr == "core"


def pytest_configure(config: pytest.Config) -> None:
    # With the default of 700, a quarter of the collection's time goes to the garbage collector.
    gc.set_threshold(50_000, 20, 100)
    config.addinivalue_line("markers", "core: see tests/support/core.py")
    config.addinivalue_line("filterwarnings", known_warnings.FILTER)
    for tier in tiers.TIERS:
        config.addinivalue_line("markers", f"{tier}: see tests/support/tiers.py")
    # Servers such as nginx are not in the PATH of an ordinary user.
    os.environ["PATH"] += ":/usr/sbin:/sbin"


def pytest_ignore_collect(collection_path: Path, config: pytest.Config) -> bool | None:
    return (_is_core_run(config) and core.leaves_out(collection_path)) or None


def pytest_itemcollected(item: pytest.Item) -> None:
    if core.includes(item):
        item.add_marker("core")
    item.add_marker(tiers.tier_of(item))


@pytest.hookimpl(wrapper=True)
def pytest_collection_modifyitems(session: pytest.Session, items: list[pytest.Item]) -> Iterator[None]:
    has_all = session.config.args_source is pytest.Config.ArgsSource.TESTPATHS and not session.testsfailed
    has_all &= not (
        session.config.option.ignore
        or session.config.option.ignore_glob
        or session.config.getoption("lf", False)
    )
    if has_all and (renamed := _renamed_tests(items, session.config)):
        message = f"a list in tests/support names tests that do not exist: {', '.join(renamed)}"
        if hasattr(session.config, "workerinput"):  # pytest-xdist drops the errors of its workers.
            print(message, file=sys.__stderr__, flush=True)
        raise pytest.UsageError(message)
    if session.config.getoption("lf", False) and session.config.option.last_failed_no_failures == "none":
        # pytest would run all tests if those that have failed no longer exist.
        failed = tuple(session.config.cache.get("cache/lastfailed", {}))
        items[:] = [item for item in items if item.nodeid.startswith(failed)]
    yield
    _begin_with_long_tests(items)


def _renamed_tests(items: list[pytest.Item], config: pytest.Config) -> list[str]:
    functions = {test.partition("[")[0] for test in tiers.SOAK_SCENARIOS}  # A seed can change the parameters.
    beginnings = (
        () if _is_core_run(config) else (*tiers.NOT_SOAK, *functions, *core.WITH_FILES, *core.LEFT_OUT)
    )
    collected = {item.nodeid.removeprefix("tests/") for item in items}
    return [test for test in core.NAMED if test not in collected] + tiers.unmatched(items, beginnings)


def _begin_with_long_tests(items: list[pytest.Item]) -> None:
    """Let each worker begin with long tests, so that only short ones are left for the end.

    Virtual machines run one after the other, because they slow each other down. pytest-xdist gives each
    worker a part of the list, and idle workers take over the ends of other parts.
    """
    workers = int(os.environ.get("PYTEST_XDIST_WORKER_COUNT", "1"))
    if workers == 1:
        return
    parts: list[list[pytest.Item]] = [[] for _ in range(workers)]
    short: list[pytest.Item] = []
    scenarios: dict[Path, int] = {}
    for item in items:
        path = item.path.relative_to(Path(__file__).parent)
        worker = next((worker for place, worker in WORKERS.items() if path.is_relative_to(place)), None)
        if worker is not None:
            parts[min(worker, workers - 1)].append(item)
        elif path.is_relative_to("scenarios"):
            parts[scenarios.setdefault(item.path, 1 + len(scenarios) % (workers - 1))].append(item)
        else:
            short.append(item)
    for number, part in enumerate(parts):
        part.sort(key=lambda item: item.path in scenarios)
        left = len(short) + sum(map(len, parts[number:]))
        missing = max(left // (workers - number) - len(part), 0)
        part += short[:missing]
        del short[:missing]
    items[:] = [item for part in parts for item in part]


def pytest_runtest_logreport(report: pytest.TestReport) -> None:
    """CI names a failure at once, because a run that reaches its time limit prints no summary."""
    if report.failed and os.environ.get("CI") and "PYTEST_XDIST_WORKER" not in os.environ:
        print(f"\n{report.nodeid} failed in {report.when}:\n{report.longreprtext[-1000:]}", flush=True)


def pytest_collection_finish() -> None:
    """Let the garbage collector skip the modules and tests, which stay: a seventh of the CPU time."""
    gc.collect()
    gc.freeze()
    gc.set_threshold(*GC_THRESHOLDS)


@pytest.hookimpl(trylast=True)
def pytest_sessionfinish(session: pytest.Session) -> None:
    """In CI and in the core, a skipped test is a failure: something that it needs is missing."""
    reporter = session.config.pluginmanager.get_plugin("terminalreporter")
    if (os.environ.get("CI") or _is_core_run(session.config)) and reporter and reporter.stats.get("skipped"):
        reporter.write_line("\nThis run fails, because CI and the core must not skip a test.", red=True)
        session.exitstatus = pytest.ExitCode.TESTS_FAILED


def pytest_unconfigure(config: pytest.Config) -> None:
    """Print the CPU time of the run, with its workers and programs, and what the core has left out."""
    reporter = config.pluginmanager.get_plugin("terminalreporter")
    if (
        reporter
        and reporter.stats.keys() & {"passed", "failed", "error", "skipped"}
        and not hasattr(config, "workerinput")
    ):
        reporter.write_line(f"CPU time: {sum(os.times()[:4]):.0f} s")
        if _is_core_run(config):
            reporter.write_line(core.LAST_LINES)
