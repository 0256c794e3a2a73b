"""The reference pages of the manual are generated from the code. PROVD_WRITE_MANUAL=1 writes them."""

import os
import re
from collections import defaultdict
from collections.abc import Mapping
from datetime import timedelta
from enum import EnumType
from inspect import cleandoc, getmodule, getsource
from typing import Literal, get_args, get_origin, get_type_hints

import attrs
import click
import pytest

from package.cli.advice import ROOT, every_command
from package.web.page_lab import get
from provd import daemon
from provd.cli.confirmation import verbose_option
from provd.cli.output import operation_options, output_option
from provd.cluster.ok_to_stop.conditions import CONDITIONS
from provd.config.deadlines import Deadlines
from provd.config.provisioning import Config
from provd.config.server_types import ServerType
from provd.domain.activity import Event
from provd.domain.baremetal import power
from provd.domain.hosts import HostOptions
from provd.domain.journal import OMITTED
from provd.domain.provisioning.profile import Profile
from provd.domain.text.input_parser import NOT_A_KEY
from provd.domain.text.wording import duration, size
from provd.web.app import create_app
from provd.web.http.openapi import document, field_docs

DRIVERS = get_args(power.PowerDriver)
FIRST_ROUTES = (
    "/api/hosts",
    "/api/hosts/{host_id}",
    "/api/hosts/{host_id}/rebuild",
    "/api/operations",
    "/api/operations/{operation_id}",
    "/api/operations/{operation_id}/cancel",
)
CHECK_NAMES = {
    "without_quorum": ["fencing"],
    "shut_down_guests": ["shut down"],
    "left_out": ["not in a backup"],
    "check_protected_volumes": ["set aside"],
    "ceph": ["ceph", "ceph redundancy"],
}
"""The names of the checks that are not called like their condition."""


def table(header, rows):
    lines = (" | ".join(str(cell).replace("|", "\\|") for cell in row) for row in (header, *rows))
    first, *others = (f"| {line} |" for line in lines)
    return "\n".join([first, "|---" * len(header) + "|", *others])


def summary(text):
    return " ".join(cleandoc(text or "").partition("\n\n")[0].split())


def options_of(command):
    """Return the names and the help text of each visible option."""
    options = (option for option in command.params if isinstance(option, click.Option))
    return [record for option in options if (record := option.get_help_record(click.Context(command)))]


def option_list(options):
    return "\n".join(f"- `{name}`: {' '.join(text.split())}".rstrip(": ") for name, text in options)


def command_index(paths):
    groups = defaultdict(list)
    for path in paths:
        group, _, name = f"provd {path}".rpartition(" ")
        groups[group].append(f"[`{name}`](#provd-{path.replace(' ', '-')})")
    return "\n".join(f"- `{group}`: {', '.join(sorted(links))}" for group, links in sorted(groups.items()))


async def commands(_):
    tree = every_command()
    leaves = {path: command for path, command in tree.items() if not isinstance(command, click.Group)}
    common = options_of(output_option(operation_options(verbose_option(click.Command("common")))))
    yield command_index(leaves)
    yield "### Global options"
    yield "These come before the command. `-h` or `--help` after any command shows its help."
    yield option_list(options_of(tree[""]))
    yield "### Common options"
    yield "The usage line of each command shows which of these it takes."
    yield option_list(common)
    for path, command in leaves.items():
        options = options_of(command)
        arguments = command.collect_usage_pieces(click.Context(command))[1:]
        flags = [option[0].partition(",")[0] for option in common if option in options]
        usage = [*arguments, *("[-o json]" if flag == "-o" else f"[{flag}]" for flag in flags)]
        yield f"### provd {path}"
        for paragraph in cleandoc(command.help).split("\n\n"):
            is_list = paragraph.startswith("\b")
            lines = paragraph.splitlines()[is_list:]
            yield (
                "\n".join(f"- {re.sub('  +', ': ', line)}" for line in lines) if is_list else " ".join(lines)
            )
        if usage:
            yield f"Usage: `{' '.join(usage)}`"
        if own := [option for option in options if option not in common]:
            yield option_list(own)


def types_in(hint):
    """Yield a type hint and all that are nested in it."""
    yield hint
    for argument in get_args(hint):
        yield from types_in(argument)


def choices_of(hint):
    """Return the sentence with the values of a key that has a fixed set of them."""
    if get_origin(hint) is Mapping:
        return ""
    for inner in types_in(hint):
        literals = get_args(inner) if get_origin(inner) is Literal else ()
        values = inner if isinstance(inner, EnumType) else literals
        if len(values) > 1:
            return f" Values: {', '.join(f'`{value}`' for value in values)}."
    return ""


def default_of(kind, field):
    default = field.default
    if default is attrs.NOTHING:
        return "" if field.name == "public_url" else "**required**"  # The settings fill in that URL.
    if isinstance(default, attrs.Factory | Mapping | tuple | Profile) or default in (None, ""):
        return ""
    if kind is Deadlines:
        return f"`{duration(default)}`"
    if field.name == "archive_limit":
        return f"`{size(default)}`"
    return f"`{default}`".lower() if isinstance(default, bool) else f"`{default}`"


def keys_of(kind, prefix=""):
    """Yield the name, default and description of each key. Profiles and drivers have their own tables."""
    hints = get_type_hints(kind, include_extras=True)
    for field in attrs.fields(kind):
        hint = hints[field.name]
        if NOT_A_KEY in getattr(hint, "__metadata__", ()) or field.inherited or field.name == "driver":
            continue
        key = prefix + field.name
        sections = [
            inner
            for inner in types_in(hint)
            if isinstance(inner, type) and attrs.has(inner) and inner not in (Profile, *DRIVERS)
        ]
        if sections != [hint]:
            text = field_docs(kind).get(field.name, "").replace("None:", "Not set:")
            yield f"`{key}`", default_of(kind, field), text and text + choices_of(hint)
        origins = set(map(get_origin, types_in(hint)))
        entry = ("[]" if tuple in origins else "") + (".NAME" if Mapping in origins else "")
        for section in sections:
            yield from keys_of(section, f"{key}{entry}.")


def driver_keys():
    yield from keys_of(power.DriverSettings)
    for driver in DRIVERS:
        yield f"**`driver: {attrs.fields(driver).driver.default}`**", "", summary(driver.__doc__)
        yield from keys_of(driver)


async def keys(_):
    header = ("Key", "Default", "Description")
    yield "A required key inside an optional one is only needed if you use that. `[]` marks a list."
    yield "### Keys of provisioning.yaml"
    yield (
        "Relative paths begin at this file. Only its owner may have access to a file with a secret. "
        "An operation fails if a deadline passes."
    )
    yield table(header, keys_of(Config))
    yield "### Keys of a server type"
    yield (
        "For values of `lvm`, `zfs` and `btrfs` that you leave out, a node keeps those of its old layout. "
        "The installer chooses the rest. If you set any value of `lvm`, none of its old ones is kept."
    )
    yield table(header, keys_of(ServerType))
    yield "### Keys of a profile"
    yield "These go below [`profile`](profile.md), in a server type or in the options of a host."
    yield table(header, keys_of(Profile))
    yield "### Keys of a power driver"
    yield "Each entry of `power` names its `driver`. The first two keys are for all drivers."
    yield table(header, driver_keys())
    yield "### Options of a host"
    yield "These go below `options`, in the [hosts file](command-line.md#all-hosts-in-one-file) and the API."
    yield table(header, keys_of(HostOptions))


@pytest.mark.parametrize("kind", [Config, ServerType, Profile, HostOptions, power.DriverSettings, *DRIVERS])
def test_each_key_has_a_description(kind):
    assert [key for key, _, description in keys_of(kind) if not description] == []


async def routes(parts):
    paths = document(create_app(parts), "")["paths"]
    rows = [(path, method, about) for path, methods in paths.items() for method, about in methods.items()]
    assert set(FIRST_ROUTES) <= paths.keys()
    rows.sort(key=lambda row: (row[0] not in FIRST_ROUTES, "boot" not in row[2]["tags"], row[0]))
    yield table(
        ("Route", "Purpose"),
        ((f"`{method.upper()} {path}`", about["summary"]) for path, method, about in rows),
    )


def event_docs():
    source = (ROOT / "provd/domain/activity.py").read_text()
    found = re.findall(r'= "([\w.]+)"[^\n]*\n +"""(.*?)"""', source, re.DOTALL)
    return {name: summary(text) for name, text in found}


def test_the_description_of_each_event_says_more_than_its_name():
    def words(text):
        return set(re.findall("[a-z]+", text.lower())) - {"a", "an", "the", "is", "was", "has", "of"}

    docs = event_docs()
    assert [event for event in Event if len(words(docs.get(event, "")) - words(event)) < 2] == []


def check_names(condition):
    found = CHECK_NAMES.get(condition.__name__, [condition.__name__.replace("_", " ")])
    assert [name for name in found if f'"{name}"' not in getsource(getmodule(condition))] == []
    return " or ".join(f"`{name}`" for name in found)


def test_the_manual_names_each_alert():
    alerts = set()
    for file in ROOT.glob("provd/**/*.py"):
        source = file.read_text()
        constants = dict(re.findall(r'(?m)^([A-Z_]+) = "(\w+)"$', source))
        for text, constant in re.findall(r'\bAlert\(\s*name=(?:"(\w+)"|([A-Z_]+),)', source):
            alerts.add(text or constants[constant])
    assert {"quorum", "guest_off"} <= alerts
    section = (ROOT / "deploy/docs/alerts.md").read_text().partition("## Checks\n")[0]
    assert sorted(name for name in alerts if f"`{name}`" not in section) == []


async def names(parts):
    yield ("Before a node goes down for a reboot, a maintenance, a rebuild or a removal, provd checks:")
    checks = [summary(check.__doc__).partition(". ")[0].rstrip(".") for check in CONDITIONS]
    assert [text for text in checks if not text.startswith("Check ")] == []
    yield "\n".join(
        f"- {check_names(condition)}: {text.removeprefix('Check ')}"
        for condition, text in zip(CONDITIONS, checks, strict=True)
    )
    yield (
        "`provd host rebuild HOST --dry-run -o json` adds the checks of an installation. "
        "Each has its `name` there, which the API takes in `force_only`."
    )
    yield "## Background jobs"
    yield (
        "provd alerts you if a job has not succeeded for too long. "
        "`/healthz` fails while a vital job is late."
    )
    daemon.add_background_jobs(parts, None)
    jobs = sorted(
        (entry.job for entry in parts.app_state.background_jobs.scheduled_jobs.values()),
        key=lambda job: job.name,
    )
    second = timedelta(seconds=1)
    rows = (
        (
            f"`{job.name}`" + (", vital" if job.is_vital else ""),
            job.done.format(subject="NODE" if job.of_nodes else "NAME"),
            duration(job.every / second),
            duration(job.overdue_after / second),
        )
        for job in jobs
    )
    yield table(("Name", "Its alert says that provd has not", "Every", "Late after"), rows)
    yield "## Events"
    yield (
        "The activity log, the event stream, webhooks and the journal use these names. "
        "The journal shows those with † only as a warning or an error."
    )
    docs = event_docs()
    yield "\n".join(
        f"- `{event}`{' †' if event in OMITTED else ''}: {docs[event]}" for event in sorted(Event)
    )
    yield "## Metrics"
    exposition = await (await get(parts, "/metrics")).get_data(as_text=True)
    metrics = sorted(re.findall(r"(?m)^# HELP (provd_\w+) (.*)", exposition))
    yield table(("Metric", "Meaning"), ((f"`{name}`", text) for name, text in metrics))


@pytest.mark.parametrize(
    ("page", "heading", "generate"),
    [
        ("command-line", "All commands", commands),
        ("configuration", "All keys", keys),
        ("api", "All routes", routes),
        ("alerts", "Checks", names),
    ],
)
async def test_the_reference_is_current(parts, page, heading, generate):
    """A page is generated from its heading on."""
    file = ROOT / f"deploy/docs/{page}.md"
    written, title, _ = file.read_text().partition(f"## {heading}\n")
    expected = "\n\n".join([written + title.strip(), *[block async for block in generate(parts)]]) + "\n"
    if os.environ.get("PROVD_WRITE_MANUAL"):
        file.write_text(expected)
    assert file.read_text() == expected, "run this test with PROVD_WRITE_MANUAL=1"
