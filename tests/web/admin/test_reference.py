"""The reference pages of the manual are generated from the code. PROVD_WRITE_MANUAL=1 writes them."""

import os
import re
from collections.abc import Mapping
from datetime import timedelta
from inspect import cleandoc
from typing import get_type_hints

import attrs
import click
import pytest

from cli.advice import ROOT, every_command
from provd import daemon
from provd.cluster.ok_to_stop.conditions import CONDITIONS
from provd.config.deadlines import Deadlines
from provd.config.provisioning import Config
from provd.config.server_types import ServerType
from provd.domain.activity import Event
from provd.domain.text.input_parser import NOT_A_KEY
from provd.domain.text.wording import duration, size
from provd.web.app import create_app
from provd.web.http.openapi import document, field_docs
from web.page_lab import get

FIRST_ROUTES = (
    "/api/hosts",
    "/api/hosts/{host_id}",
    "/api/hosts/{host_id}/rebuild",
    "/api/operations",
    "/api/operations/{operation_id}",
    "/api/operations/{operation_id}/cancel",
)


def table(header, rows):
    lines = (" | ".join(str(cell).replace("|", "\\|") for cell in row) for row in (header, *rows))
    first, *others = (f"| {line} |" for line in lines)
    return "\n".join([first, "|---" * len(header) + "|", *others])


def summary(text):
    return " ".join(cleandoc(text or "").partition("\n\n")[0].split())


async def commands(_):
    for path, command in every_command().items():
        if isinstance(command, click.Group):
            continue
        context = click.Context(command)
        arguments = " ".join(command.collect_usage_pieces(context)[1:])
        yield f"### provd {path}"
        for paragraph in cleandoc(command.help).split("\n\n"):
            is_list = paragraph.startswith("\b")
            lines = paragraph.splitlines()[is_list:]
            yield (
                "\n".join(f"- {re.sub('  +', ': ', line)}" for line in lines) if is_list else " ".join(lines)
            )
        if arguments:
            yield f"Arguments: `{arguments}`"
        options = (option for option in command.params if isinstance(option, click.Option))
        records = [record for option in options if (record := option.get_help_record(context))]
        if records:
            yield "\n".join(f"- `{name}`: {' '.join(text.split())}".rstrip(": ") for name, text in records)


def keys_of(kind, prefix=""):
    hints, docs = get_type_hints(kind, include_extras=True), field_docs(kind)
    for field in attrs.fields(kind):
        hint, default = hints[field.name], field.default
        if NOT_A_KEY in getattr(hint, "__metadata__", ()):
            continue
        if isinstance(hint, type) and attrs.has(hint):
            yield from keys_of(hint, f"{prefix}{field.name}.")
            continue
        if (
            default is attrs.NOTHING
            or isinstance(default, attrs.Factory | Mapping)
            or default in (None, "", ())
        ):
            shown = ""
        else:
            is_size = field.name == "archive_limit"
            shown = f"`{duration(default) if kind is Deadlines else size(default) if is_size else default}`"
        shown = shown.lower() if isinstance(default, bool) else shown
        yield f"`{prefix}{field.name}`", shown, docs.get(field.name, "").replace("None:", "Not set:")


async def keys(_):
    yield (
        "These are the keys of `provisioning.yaml`. "
        "A deadline is the longest time that a host may stay in that state."
    )
    yield table(("Key", "Default", "Notes"), keys_of(Config))
    yield "These are the keys of a server type:"
    yield table(("Key", "Default", "Notes"), keys_of(ServerType))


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
    found = re.findall(r'= "([\w.]+)"\n +"""(.*?)"""', source, re.DOTALL)
    return {name: summary(text) for name, text in found}


async def names(parts):
    yield ("Before a node goes down for a reboot, a maintenance, a rebuild or a removal, provd checks:")
    checks = [summary(check.__doc__).partition(". ")[0].rstrip(".") for check in CONDITIONS]
    assert [text for text in checks if not text.startswith("Check ")] == []
    yield "\n".join(f"- {text.removeprefix('Check ')}" for text in checks)
    yield "`provd host rebuild HOST --dry-run --verbose` shows them with the checks of an installation."
    yield "## Background jobs"
    yield (
        "provd alerts you if a job has not succeeded for too long. "
        "`/healthz` fails while a vital job is late."
    )
    daemon.add_background_jobs(parts, None)
    jobs = sorted(
        (entry.job for entry in parts.fleet.background_jobs.scheduled_jobs.values()), key=lambda job: job.name
    )
    second = timedelta(seconds=1)
    rows = (
        (
            f"`{job.name}`" + ", vital" * job.is_vital,
            job.done.format(subject="NODE" if job.of_nodes else "NAME"),
            duration(job.every / second),
            duration(job.overdue_after / second),
        )
        for job in jobs
    )
    yield table(("Name", "Its alert says that provd has not", "Every", "Late after"), rows)
    yield "## Events"
    yield "The activity log, the event stream, webhooks and the journal use these names."
    docs = event_docs()
    yield "\n".join(f"- `{event}`: {docs.get(event, '')}".removesuffix(": ") for event in sorted(Event))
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
