"""Each command and each flag that a message, a page or the manual advises exists."""

import ast
import re
from collections.abc import Iterator
from functools import cache

import pytest

from package.cli.advice import (
    FLAG,
    ROOT,
    Text,
    all_texts,
    bare_flags_in,
    commands_in,
    every_command,
    has_flag,
    options_of,
    problem_of,
    texts_of,
)
from provd.cli.commands import find

REBUILDS = ("preflight", "host rebuild", "cluster rebuild")
NEW_HOSTS = ("host install", "host join", "cluster create")
RESTARTS = ("host update", "host restart", "cluster update", "cluster restart", "cluster schedule set")

CALLERS = {
    "provd/provisioning/rebuild/start.py": (*REBUILDS, "host install", "cluster create"),
    "provd/provisioning/rebuild/missing_options.py": ("preflight", "host rebuild"),
    "provd/provisioning/manual_install/start.py": ("host join",),
    "provd/recovery/replace/checks.py": ("host replace",),
    "provd/updates/checks.py": (*RESTARTS, "host maintenance"),
    "provd/recovery/move/checks.py": ("host move",),
    "provd/provisioning/remove/start.py": ("host remove",),
    "provd/provisioning/preflight/run.py": (),  # It is `run_checks`.
    "provd/cluster/ok_to_stop/gate.py": (),  # A running operation waits there.
}
"""The modules that call `run_checks` or `conditions.check`, with the commands that print the result."""

INSTALLATIONS = (*REBUILDS, *NEW_HOSTS, "host replace")
PRINTED_BY = {
    **dict.fromkeys(
        ("provd/cluster/ok_to_stop/", "provd/cluster/final_backup/", "provd/cluster/drain/plan.py"),
        tuple(command for commands in CALLERS.values() for command in commands),
    ),
    "provd/provisioning/preflight/checks/": INSTALLATIONS,
    "provd/provisioning/preflight/view.py": ("host rebuild", "host replace", "cluster rebuild"),
    "provd/recovery/move/checks.py": ("host move",),
    "provd/rehearsal/start.py": ("host rebuild",),
    "provd/provisioning/preflight/facts.py": INSTALLATIONS,
    **dict.fromkeys(
        ("provd/recovery/replace/", "provd/cluster/dead_node/", "provd/cluster/last_node/facts.py"),
        ("host replace",),
    ),
    "provd/updates/checks.py": ("host update", "cluster update", "cluster schedule set"),
    "provd/domain/guests/final_backup.py": ("preflight", "host rebuild", "host move"),
    "provd/domain/recovery/rescue.py": ("host rescue",),
    "provd/recovery/rescue/": ("host rescue",),
    "provd/provisioning/selftest/": ("selftest",),
    "provd/cluster/connect/": ("cluster connect",),
    "provd/admin/self_backup/prepare_restore.py": ("recovery restore",),
}
"""Where advice has bare flags, with all commands that run this code."""

NEVER_ADVISED = {
    "--migrate-guests": (
        # Only a rebuild that leaves the guests of an online node in place gets this advice.
        "cluster rebuild",
        *NEW_HOSTS,
        "host replace",
        "host move",
        *RESTARTS,
        "host maintenance",
        "host remove",
    ),
    # A new or dead node has no running guests, and a removal advises to shut them down.
    "--restart-guests": (*NEW_HOSTS, "host replace", "host remove"),
    # Only the rebuild of a running node gets this advice, which says that a rollout lacks the option.
    **dict.fromkeys(
        ("--back-up-guests", "--backup-storage"),
        ("cluster rebuild", *NEW_HOSTS, "host replace", *RESTARTS, "host maintenance", "host remove"),
    ),
    # Only a rebuild gets this advice, which says to rebuild the node by itself.
    "--no-migrate-guests": (
        "cluster rebuild",
        *NEW_HOSTS,
        "host replace",
        "host move",
        *RESTARTS,
        "host maintenance",
        "host remove",
    ),
    # Only `Purpose.RESTART` gets this advice.
    "--shut-down-guests": (*INSTALLATIONS, "host move", "host maintenance", "host remove"),
    # A rollout and an inspection need stored credentials before any check runs. A new cluster needs none.
    "--password-file": ("cluster rebuild", *NEW_HOSTS),
    # Without a cluster, there is no Ceph, QDevice or replication.
    "--accept-untested": ("cluster create",),
    # A new node has no former address to lose, and only an installation chooses its system.
    "--restore": NEW_HOSTS,
    "--network-like": (
        "preflight",
        "host rebuild",
        "cluster rebuild",
        "host join",
        "cluster create",
        "host replace",
    ),
}
"""The commands that run the code, but never get to the advice."""

OTHER_PROGRAMS = {"--users", "--steps", "--downloads", "--build", "--upgrade", "--arch", "--rng0", "--cacert"}
OTHER_PROGRAMS |= {"--url", "--cert-fingerprint"}
"""Flags of pveum, the benchmarks, Docker, pip, pct, qm and curl."""


@cache
def texts() -> list[Text]:
    return list(all_texts())


def test_each_advised_command_exists() -> None:
    found = [advice for text in texts() for advice in commands_in(text)]
    for suffix, least in ((".py", 120), (".md", 120), (".html", 3)):
        assert sum(advice.source.file.endswith(suffix) for advice in found) >= least, suffix
    wrong = [f"{advice}: {problem}" for advice in found if (problem := problem_of(advice))]
    assert not wrong, "\n".join(wrong)


@pytest.mark.parametrize(
    ("file", "content", "problem"),
    [
        ("a.py", '"Run `provd host lsit`."', "there is no command lsit"),
        ("a.py", '"Run `provd hots list`."', "there is no command hots"),
        ("a.py", 'f"To go on: provd host " f"wipe {name}"', "there is no command wipe"),
        ("a.py", '("Run `provd preflight "\n"pve1 --force`")', "it has no --force"),
        ("a.py", 'on_page(host, "Show", "snapshots --take")', "there is no command snapshots"),
        ("a.py", 'f"`provd host maintenance {name}`"', "an argument is missing"),
        ("a.py", '"`provd host maintenance pve1 start`"', "MODE cannot be start"),
        ("a.html", "<code>provd host show {{ host.name }} now</code>", "it has too many arguments"),
        ("a.js", "say(`Run provd host rebuild ${name} --drain`)", "it has no --drain"),
        ("a.sh", 'echo "Next: provd sign-in --rol view"', "it has no --rol"),
        ("a.md", "Run `provd host\nremove pve1 --cluster leave`.", "--cluster cannot be leave"),
        ("a.md", "```sh\nsudo provd host rebuild --wait  # now\n```", "an argument is missing"),
        ("a.md", "Use `cluster renewal`.", "there is no command renewal"),
        ("changelog.md", "| `provd host wipe` | `provd host erase` |", ""),
    ],
)
def test_finds_wrong_advice(file: str, content: str, problem: str) -> None:
    [advice] = [command for text in texts_of(file, content) for command in commands_in(text)]
    assert problem_of(advice) == problem


def missing_flags(text: Text) -> Iterator[str]:
    commands = [name for place, names in PRINTED_BY.items() if text.file.startswith(place) for name in names]
    for flag in set(bare_flags_in(text)) - OTHER_PROGRAMS:
        if not commands:
            yield f"{flag} needs an entry in PRINTED_BY"
        for command in commands:
            if command not in NEVER_ADVISED.get(flag, ()) and not has_flag(find(command), flag):
                yield f"provd {command} has no {flag}"


def test_a_flag_in_a_check_exists_on_each_command_that_prints_the_check() -> None:
    ours = [text for text in texts() if re.match(r"provd/(?!cli/|setup/).*\.py", text.file)]
    assert sum(len(bare_flags_in(text)) for text in ours) >= 15
    wrong = [f"{text.file}:{text.line}: {problem}" for text in ours for problem in missing_flags(text)]
    assert not wrong, "\n".join(wrong)


def test_finds_a_flag_that_one_of_the_commands_lacks() -> None:
    check = Text("provd/provisioning/preflight/checks/new.py", 1, "Override it (`--force`).")
    assert "provd preflight has no --force" in missing_flags(check)
    assert list(missing_flags(check._replace(file="provd/new.py"))) == [
        "--force needs an entry in PRINTED_BY"
    ]


def test_knows_all_callers_of_the_checks() -> None:
    calls = re.compile(r"(?<!def )\b(run_checks\(facts|conditions\.check\()")
    files = {
        str(file.relative_to(ROOT)) for file in ROOT.glob("provd/**/*.py") if calls.search(file.read_text())
    }
    assert files == CALLERS.keys()


@cache
def cli_modules_of(module: str) -> frozenset[str]:
    """This module of provd.cli, and those from which it imports."""
    tree = ast.parse((ROOT / f"{module.replace('.', '/')}.py").read_text())
    return frozenset(
        {module, *(node.module or "" for node in ast.walk(tree) if isinstance(node, ast.ImportFrom))}
    )


def test_a_flag_in_a_message_of_a_command_exists_there() -> None:
    wrong = []
    for text in (text for text in texts() if text.file.startswith("provd/cli/")):
        module = text.file.removesuffix(".py").replace("/", ".")
        for flag in bare_flags_in(text):
            users = [
                command
                for command in every_command().values()
                if flag == "--help" or module in cli_modules_of(command.callback.__module__)
            ]
            if not any(has_flag(user, flag) for user in users):
                wrong.append(f"{text.file}:{text.line}: {flag}")
    assert not wrong, "\n".join(wrong)


def test_a_flag_in_the_manual_or_on_a_page_exists_on_a_command_or_a_script() -> None:
    scripts = [file for file in ROOT.glob("deploy/*") if file.is_file() and file.suffix in ("", ".sh")]
    scripts += [ROOT / "tests/scenarios/compat/record.py", *ROOT.glob("tests/benchmarks/*.py")]
    of_scripts = {flag for file in scripts for flag in re.findall(FLAG, file.read_text())}
    wrong = [
        f"{text.file}:{text.line}: {flag}"
        for text in texts()
        if text.file.endswith((".md", ".html"))
        and not text.file.endswith(("changelog.md", "older-releases.md"))
        for flag in bare_flags_in(text)
        if flag not in of_scripts | OTHER_PROGRAMS
        and not any(has_flag(command, flag) for command in every_command().values())
    ]
    assert not wrong, "\n".join(wrong)


def test_the_manual_gives_no_value_to_a_flag_that_takes_none() -> None:
    options = [option for command in every_command().values() for option in options_of(command).items()]
    with_value = {flag for flag, option in options if not option.is_flag}
    switches = {flag for flag, _ in options} - with_value
    assert "--force" in switches
    wrong = [
        f"{text.file}:{text.line}: {flag}"
        for text in texts()
        if text.file.endswith(".md")
        for flag in re.findall(rf"`({FLAG}) \w+`", text.text)
        if flag in switches
    ]
    assert not wrong, "\n".join(wrong)
