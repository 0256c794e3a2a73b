"""`provd setup`: installs, rolls back or removes the service on this machine."""

import click

from provd.cli.errors import Failed, WrongUse
from provd.cli.output import confirm, yes_option
lazy from provd.setup import actions
lazy from provd.setup.machine import SetupFailed, SetupTarget


@click.command()
@click.option("--no-start", is_flag=True, help="Do not enable, start or restart the service.")
@click.option("--rollback", is_flag=True, help="Return to the version before the last update.")
@click.option("--remove", is_flag=True, help="Remove provd, but not its configuration, database and images.")
@click.option("--purge", is_flag=True, help="Remove provd and all its data.")
@yes_option
def setup(no_start: bool, rollback: bool, remove: bool, purge: bool, yes: bool) -> None:
    """Install this provd as a service, start it, and print a sign-in link.

    Run it as root after `pip install`, also for an update. It installs the Debian packages that provd needs,
    creates the user provd, and copies the program to /opt/provd. It changes no configuration.
    """
    if no_start + rollback + remove + purge > 1:
        raise WrongUse("Use only one of --no-start, --rollback, --remove and --purge")
    if purge:
        confirm("This deletes provd's configuration, database and images. Continue?", yes)
    try:
        if rollback:
            actions.roll_back(SetupTarget())
        elif remove or purge:
            actions.remove(SetupTarget(), purge=purge)
        else:
            actions.install(SetupTarget(), start=not no_start)
    except SetupFailed as exc:
        raise Failed(str(exc)) from exc
