"""The command for a test installation."""

import click

from provd.cli import views
from provd.cli.client import Client
from provd.cli.confirmation import Draft, Flags
from provd.cli.errors import WrongUse
from provd.cli.follow import check_outcome
from provd.cli.operations import print_test_result
from provd.cli.output import complete_host, output_option, print_json, yes_option
from provd.cli.timeout import timeout_option
lazy from provd.cli.wait import wait

PATH = "/api/selftests"


@click.command()
@click.argument("host", required=False, shell_complete=complete_host)
@click.option("--image", metavar="NAME", help="Default: the one that a rebuild of HOST installs.")
@click.option(
    "--on", "node", metavar="NODE", help="Run it there. Default: the one with the most free memory."
)
@click.option("--storage", metavar="ID", help="For its disks. Default: the local one with the most room.")
@click.option("--bridge", metavar="NAME", help="Default: the one in provd's network.")
@click.option("--vlan", type=int, metavar="ID", help="The VLAN on that bridge.")
@click.option("--keep", type=int, default=0, metavar="MINUTES", help="Keep a failed machine for its console.")
@click.option("--dry-run", is_flag=True, help="Only run the checks.")
@click.option("--wait/--no-wait", "waits", default=True, help="Show the progress until it is done (default).")
@timeout_option
@click.option("--destroy", is_flag=True, help="Start no test, but destroy the machines that tests have kept.")
@yes_option
@output_option
@click.pass_obj
def selftest(
    client: Client,
    /,
    host: str | None,
    keep: int,
    dry_run: bool,
    waits: bool,
    destroy: bool,
    yes: bool,
    output: str,
    **choices: str | int | None,
) -> None:
    """Run a test installation in a throwaway virtual machine.

    The machine gets the firmware mode and the disk layout of HOST, by default of the first node. provd
    installs it over your network, compares the result, and destroys it. HOST is not changed.
    """
    request = {"like": client.host(host)["hostname"] if host else None, "keep_minutes": keep, **choices}
    if destroy:
        if dry_run or any(request.values()):
            raise WrongUse("--destroy takes no other options")
        _destroy(client, output)
        return
    flags = Flags(dry_run=dry_run, verbose=True, yes=yes, output=output)
    draft = Draft(client, PATH, request, flags, returns=views.SelftestCheckView)
    if started := draft.run(views.OperationView):
        _finish(client, started, waits, output)


def _finish(client: Client, operation: views.OperationView, waits: bool, output: str) -> None:
    """Report that a test installation has started, or with `waits` follow it and print its result.

    With `waits`, it raises `Failed` unless the test passes.
    """
    number = operation["id"]
    if waits:
        operation = wait(client, operation, output)
    result = client.get(f"{PATH}/{number}", returns=views.SelftestView)
    if output == "json":
        print_json({**operation, "selftest": result})
    elif not waits:
        click.echo(f"Started the test. To follow it: provd operation log -f {number}", err=True)
    else:
        print_test_result(result)
    if waits:
        check_outcome(operation)
        click.echo("The test has passed.", err=True)


def _destroy(client: Client, output: str) -> None:
    """Destroy the virtual machines that finished test installations have kept, and print the results."""
    kept = [
        test
        for test in client.get(PATH, returns=views.SelftestList)["selftests"]
        if test["machine_exists"] and test["outcome"]
    ]
    results = [
        client.request("DELETE", f"{PATH}/{test['operation_id']}/machine", returns=views.SelftestView)
        for test in kept
    ]
    if output == "json":
        print_json({"selftests": results})
    else:
        click.echo("\n".join(result["machine"] for result in results) or "No test has left a machine.")
