"""The core stays small, and the runs of CI together have each test."""

import re
import subprocess
import sys
from pathlib import Path
from types import SimpleNamespace

import pytest
import yaml

from deploy.lab.machine.root_directory import write_file
from support import branches, core
from support.simulator.plugin import is_in_share

CHECKOUT = Path(__file__).parents[2]
PARTS = re.search(r'FULL_PARTS="(.*)"', (CHECKOUT / "deploy/test").read_text())[1].split()


def collected(test, *marks):
    """Return what pytest makes of a test without fixtures."""
    return SimpleNamespace(
        nodeid=f"tests/{test}",
        path=CHECKOUT / "tests" / test.partition("::")[0],
        obj=lambda: None,
        fixturenames=[],
        get_closest_marker=lambda name: name in marks or None,
    )


def test_only_its_whole_id_puts_a_scenario_into_the_core():
    assert core.includes(collected("package/store/test_new.py::test_rule"))
    assert not core.includes(collected("package/store/test_new.py::test_rule", "scenario"))
    assert core.includes(collected(core.NAMED[0], "scenario"))
    assert not core.includes(collected(f"{core.NAMED[0]}_again", "scenario"))


def test_the_core_has_no_test_that_can_be_skipped():
    assert not core.includes(collected("package/store/test_new.py::test_rule", "skipif"))


def test_each_scenario_is_in_one_share_and_other_tests_are_in_all():
    def shares(item):
        return tuple(number for number in (1, 2, 3) if is_in_share(item, number, 3))

    scenarios = [collected(f"scenarios/test_new.py::test_path[{seed}]", "scenario") for seed in range(30)]
    assert set(map(shares, scenarios)) == {(1,), (2,), (3,)}
    assert shares(collected("components/firmware/test_new.py::test_boot")) == (1, 2, 3)


def test_ci_runs_the_core_and_then_all_other_parts():
    commands = re.findall(r"(?m)^deploy/test(.*)", (CHECKOUT / ".ci/run").read_text())
    others = [part for part in PARTS if part != "core"]
    assert [command.split() for command in commands] == [[], ["--full", *others]]


def test_the_jobs_of_the_workflow_run_each_part_once():
    workflow = yaml.safe_load((CHECKOUT / ".github/workflows/provd.yaml").read_text())
    jobs = workflow["jobs"]["test"]["strategy"]["matrix"]["parts"]
    jobs.remove("--soak scenarios")
    jobs.append(workflow["jobs"]["components"]["steps"][-1]["run"].removeprefix("deploy/test "))
    shares = [f"scenarios:{number}/2" for number in (1, 2)]
    others = [part for part in PARTS if part != "scenarios"]
    assert sorted(part for job in jobs for part in job.removeprefix("--full").split()) == sorted(
        others + shares
    )


def test_a_scenario_only_waits_for_the_soak_run_if_others_take_its_branches():
    seconds = {"slow": 9, "its twin": 8, "unique": 7, f"{branches.ALWAYS[0]}test": 6, "quick": 1}
    places = {test: {"start"} for test in seconds} | {"unique": {"start", "rare"}}
    places |= {"slow": {"start", "shared"}, "its twin": {"shared"}}
    assert branches.can_wait(seconds, places) == ["slow"]


@pytest.mark.parametrize(
    ("arguments", "message"),
    [
        ("--full --quick", "either --full or --quick"),
        ("--full firmware", "--full has no part 'firmware'"),
        ("--soak lint", "--soak has no part 'lint'"),
        ("--full scenarios:4/3", "scenarios:4/3 is no share"),
        ("--full scenarios:1/3 scenarios:2/3", "only once"),
    ],
)
def test_refuses_wrong_arguments(arguments, message):
    done = subprocess.run([CHECKOUT / "deploy/test", *arguments.split()], capture_output=True, text=True)
    assert done.returncode == 1
    assert message in done.stderr


@pytest.mark.parametrize(
    ("arguments", "installs"),
    [
        ("", False),
        ("-x --lf", False),
        ("--ignore tests --basetemp deploy", False),
        ("tests/mistyped.py", False),
        ("--full core quick", False),
        ("--full scenarios:2/3", True),
        ("-xk firmware", True),
        ("tests", True),
    ],
)
def test_only_tests_beyond_the_core_install_packages(tmp_path, arguments, installs):
    write_file(tmp_path / "deploy/test", (CHECKOUT / "deploy/test").read_text(), 0o755)
    idle = "".join(f"{name}() {{ :; }}\n" for name in ("say", "find_python", "find_uv", "make_venv"))
    write_file(
        tmp_path / "deploy/environment.sh", idle + "FIRMWARE_LAB=; install_missing() { : >installed; }"
    )
    for program in (".venv/bin/python", "tests/support/in-memory"):
        write_file(tmp_path / program, "#!/bin/sh\n", 0o755)
    subprocess.run([tmp_path / "deploy/test", *arguments.split()], capture_output=True, check=True)
    assert (tmp_path / "installed").exists() == installs


def test_the_trio_lint_finds_faults_with_both_parsers(tmp_path):
    yields = tmp_path / "yields.py"
    yields.write_text("import trio\nasync def f():\n    with trio.CancelScope():\n        yield\n")
    blocks = tmp_path / "blocks.py"
    blocks.write_text("import time, trio\nasync def f():\n    time.sleep(1)\n")
    command = [sys.executable, "-P", CHECKOUT / "tests/support/trio_lint.py", yields, blocks]
    done = subprocess.run(command, capture_output=True, text=True)
    assert done.returncode == 1
    assert "ASYNC101" in done.stdout
    assert "ASYNC251" in done.stdout
