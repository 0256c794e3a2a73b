"""The map of the commands, and what they import."""

import re
import subprocess
import sys
from pathlib import Path

import click
import pytest
from click.shell_completion import ShellComplete
from click.testing import CliRunner

from package.cli.advice import ROOT, Advice, Text, every_command, problem_of
from provd.cli.commands import find, provd, run
from provd.cli.tree.either_order import word_and_host
from provd.cli.tree.grouped_help import CLUSTER_JOBS, FRONT_DOORS, HOST_JOBS, ROOT_SECTIONS


def help_of(path: str) -> str:
    return CliRunner().invoke(provd, [*path.split(), "--help"], prog_name="provd", terminal_width=78).output


def on_the_map() -> list[str]:
    found = []
    for line in (line for job in ROOT_SECTIONS for line in job.lines):
        first, *others = line.split(", ")
        found += [first, *(" ".join([*first.split()[:-1], other]) for other in others)]
    return found


def test_the_map_leads_to_every_command_once() -> None:
    named = on_the_map()
    visible = every_command().keys()
    assert len(named) == len(set(named))
    assert set(named) <= visible
    assert {path.split()[0] for path in named} == {path.split()[0] for path in visible if path}


@pytest.mark.parametrize(("group", "jobs"), [("host", HOST_JOBS), ("cluster", CLUSTER_JOBS)])
def test_each_visible_command_has_one_job(group: str, jobs: dict[str, tuple[str, ...]]) -> None:
    visible = [path for path in every_command(find(group)) if len(path.split()) == 1]
    assert sorted(name for names in jobs.values() for name in names) == sorted(visible)


def test_each_job_has_a_working_example_and_short_lines() -> None:
    shown = CliRunner().invoke(provd, ["--help-all"], prog_name="provd", terminal_width=78).output
    for job in ROOT_SECTIONS:
        assert problem_of(Advice(Text("", 0, "", is_code=True), job.example.split()[1:], has_end=True)) == ""
        assert all(text in shown for text in (job.example, *job.lines.values()))
    assert len(shown.splitlines()) <= 68


def test_the_first_screen_has_only_the_front_doors_and_the_setup() -> None:
    shown = help_of("")
    doors = [path for lines in FRONT_DOORS.values() for path in lines]
    assert set(doors) <= every_command().keys()
    assert all(path in shown for path in (*doors, "--help-all"))
    assert "host rescue" not in shown
    assert len(shown.splitlines()) <= 32
    assert CliRunner().invoke(provd, [], prog_name="provd", terminal_width=78).output == shown


def test_no_help_cuts_a_line_off() -> None:
    for path, command in every_command().items():
        shown = help_of(path)
        assert max(map(len, shown.splitlines())) <= 80, path
        assert not re.search(r"[a-z,]\.\.\.$", shown, re.MULTILINE), path
        assert path == "" or command.get_short_help_str().endswith("."), path


def completions(*words: str) -> list[str]:
    return [
        completion.value
        for completion in ShellComplete(provd, {}, "provd", "").get_completions([*words[:-1]], words[-1])
    ]


def test_word_and_host_come_in_either_order() -> None:
    modes = ("on", "off")
    assert word_and_host(modes, "on", "pve1") == word_and_host(modes, "pve1", "on") == ("on", "pve1")
    assert word_and_host(modes, "off", "on") == ("off", "on"), "the order of the usage line wins"
    with pytest.raises(click.UsageError, match="Neither"):
        word_and_host(modes, "of", "pve1")


@pytest.mark.parametrize("words", ["--help", "status", "host list", "cluster status"])
def test_the_commands_that_look_import_little(words: str, tmp_path: Path) -> None:
    script = (
        "import sys, provd.system.http.command_http; from provd.cli.main import main; "
        "main(sys.argv[1:]); print(*sys.modules)"
    )
    command = [sys.executable, "-c", script, "--server", str(tmp_path / "none.sock"), *words.split()]
    loaded = set(subprocess.run(command, cwd=ROOT, capture_output=True, text=True, check=True).stdout.split())
    assert "click" in loaded
    assert not loaded & {
        "httpx",
        "trio",
        "rich",
        "yaml",
        "nacl",
        "provd.domain.operations",
        "provd.cli.baremetal.images",
    }


def test_a_command_without_its_group_names_the_groups() -> None:
    ended = CliRunner().invoke(provd, ["update"], prog_name="provd")
    assert ended.exit_code == 2
    assert "`provd cluster update` or `provd host update`" in ended.output


def test_each_command_that_can_wait_also_has_a_dry_run_and_yes() -> None:
    options = {
        path: {flag for option in command.params for flag in option.opts}
        for path, command in every_command().items()
    }
    starting = {path for path, flags in options.items() if "--wait" in flags}
    assert starting >= {"host rebuild", "host recover", "host install", "cluster update", "cluster rebuild"}
    lacking = {path for path in starting if not {"--dry-run", "--yes"} <= options[path]}
    assert lacking <= {"cluster rollout"}, "it follows what another command has started"


@pytest.mark.parametrize(
    ("typed", "proposed", "destructive"),
    [
        ("host rehearse pve3", "Use `provd host rebuild HOST --rehearse`", "erase"),
        ("rehearsal pve3", "Use `provd host rebuild HOST --rehearse`", "restore"),
        ("host release pve3", "No such command", "erase"),
        ("cluster connected", "No such command", "disconnect"),
        ("host remove pve3 --rehearse", "No such option", "--erase"),
    ],
)
def test_a_guess_is_never_destructive(
    capsys: pytest.CaptureFixture[str], typed: str, proposed: str, destructive: str
) -> None:
    assert run(typed.split()) == 2
    said = capsys.readouterr().err
    assert proposed in said
    assert destructive not in said
