"""`provd host apply-profile`: shows how nodes differ from their profiles, and removes that drift."""

from collections.abc import Sequence

import click

from provd.cli import views
from provd.cli.client import Client
from provd.cli.confirmation import Draft, Flags, plan_options
from provd.cli.errors import EXIT_CHANGES, Failed, WrongUse
from provd.cli.operations import finish
from provd.cli.output import complete_host, print_json
from provd.domain.text.wording import listed


@click.command()
@click.argument("host", required=False, shell_complete=complete_host)
@click.option(
    "--all",
    "everyone",
    is_flag=True,
    help="All nodes that differ, one at a time. It waits for each, and stops at the first failure.",
)
@plan_options
@click.pass_obj
def apply_profile(client: Client, host: str | None, everyone: bool, flags: Flags) -> None:
    """Apply the profile to a running node again.

    Prints each difference with its old and new value, asks at a terminal, and removes it. It also imports the
    node's data pools, and runs the script again. It does not reboot the host. With --dry-run, the exit code
    is 5 if there is a difference.
    """
    if everyone == (host is not None):
        raise WrongUse("Name one host, or use --all")
    if host is not None and not flags.dry_run:
        _draft(client, client.host(host)["id"], flags).run_operation()
        return
    result: views.DriftView | views.DriftList
    if host is not None:
        result = client.get(f"/api/hosts/{client.host(host)['id']}/drift", returns=views.DriftView)
        nodes: Sequence[views.DriftView] = [result]
    else:
        result = client.get("/api/drift", returns=views.DriftList)
        nodes = result["hosts"]
        for reason in result["skipped"]:
            click.echo(f"Left out: {reason}", err=True)
        if not nodes:
            raise Failed("There is no node that provd can apply a profile to")
    if not flags.dry_run:
        _apply_to_all(client, nodes, flags)
        return
    if flags.output == "json":
        print_json({"plan": " ".join(node["message"] for node in nodes), **result})
    else:
        for node in nodes:
            _print_drift(node, err=False)
    _require_read(nodes)
    if any(node["differences"] for node in nodes):
        raise click.exceptions.Exit(EXIT_CHANGES)


def _draft(client: Client, host_id: int, flags: Flags) -> Draft[views.DriftView]:
    draft = Draft(client, f"/api/hosts/{host_id}/apply-profile", {}, flags, returns=views.DriftView)
    draft.needs_yes = False
    return draft


def _apply_to_all(client: Client, nodes: Sequence[views.DriftView], flags: Flags) -> None:
    """Apply the profile of each node that differs, and wait for it before the next one begins."""
    ended = []
    for number, node in enumerate(nodes):
        try:
            if node["unread"] or not node["differences"]:
                _print_drift(node, err=True)
                _require_read([node])
            elif operation := _draft(client, node["host_id"], flags).run(views.OperationView):
                ended.append(operation["id"])
                finish(client, operation, True, flags.output, has_own_json=True)
        except click.ClickException:
            if rest := [later["hostname"] for later in nodes[number + 1 :]]:
                click.echo(f"Stopped at {node['hostname']}. Not changed: {listed(rest, 30)}", err=True)
            raise
    if flags.output == "json":
        print_json([client.get(f"/api/operations/{number}") for number in ended])


def _require_read(nodes: Sequence[views.DriftView]) -> None:
    if unread := [node["hostname"] for node in nodes if node["unread"]]:
        raise Failed(f"provd could not compare all of {listed(unread, 30)}")


def _print_drift(node: views.DriftView, *, err: bool) -> None:
    click.echo("\n  ".join([node["message"], *node["changes"].get(node["hostname"], ())]), err=err)
