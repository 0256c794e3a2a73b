"""`provd host rebuild --rehearse`."""

import click

from provd.cli import views
from provd.cli.client import Client, Json, chosen_fields
from provd.cli.confirmation import print_findings, print_summary
from provd.cli.errors import Blocked, WrongUse
from provd.cli.operations import finish
from provd.cli.output import confirm, print_json

_FIELDS = ("restart_guests", "shut_down_guests", "disks", "trust_installer")


def rehearse(
    client: Client,
    host: views.HostView,
    options: Json,
    *,
    verbose: bool,
    dry_run: bool,
    waits: bool,
    yes: bool,
    output: str,
) -> None:
    """Check, confirm and start a rehearsal. Most `options` of a rebuild do not matter for its boot."""
    if options["test_minutes"] or options["drain"] is False:
        raise WrongUse(
            "a rehearsal tests no hardware and discards no guest: leave out --test and --no-migrate-guests"
        )
    # Both options allow provd to shut down the guests that do not migrate.
    options = options | {"shut_down_guests": options["shut_down_guests"] or options["back_up_guests"]}
    path = f"/api/hosts/{host['id']}/rehearse"
    body = chosen_fields({key: options[key] for key in _FIELDS})
    report = client.post(path, body, dry_run="true", returns=views.RehearsalCheckView)
    if dry_run and output == "json":
        print_json(report)
    if report["verdict"] == "blocked":
        raise Blocked(report["message"], report["checks"])
    print_findings([report], verbose)
    print_summary({"Rehearsal": [report["summary"]]})
    if dry_run:
        click.echo(report["message"], err=True)
        return
    confirm(f"Rehearse the rebuild of {host['hostname']}?", yes)
    finish(client, client.post(path, body, returns=views.OperationView), waits, output)
