"""The commands for scheduled updates."""

import click

from provd.cli import views
from provd.cli.client import Client
from provd.cli.output import guests_option, output_option, print_fields, print_json
from provd.cli.updates.update import no_restart_option, shut_down_option
from provd.cli.updates.window import own_zone, with_zone

PATH = "/api/cluster/update/schedule"
WEEKDAYS = ("monday", "tuesday", "wednesday", "thursday", "friday", "saturday", "sunday")
WEEKS = ("every", "first", "second", "third", "fourth", "last")


@click.group(invoke_without_command=True)
@click.pass_context
def schedule(context: click.Context) -> None:
    """Update the cluster every week or month."""
    if context.invoked_subcommand is None:
        context.invoke(show, output="table")


@schedule.command()
@output_option
@click.pass_obj
def show(client: Client, output: str) -> None:
    """Show the schedule, its next run and the last one."""
    print_schedule(client.get(PATH, returns=views.ScheduleStatus), output)


@schedule.command("set")
@click.argument("week", type=click.Choice(WEEKS, case_sensitive=False), metavar="WEEK")
@click.argument("weekday", type=click.Choice(WEEKDAYS, case_sensitive=False), metavar="WEEKDAY")
@click.option("--between", "window", metavar="22:00-06:00", required=True, help="In its time zone.")
@click.option("--timezone", metavar="Europe/Vienna", help="Default: as before, or that of this machine.")
@guests_option
@shut_down_option
@no_restart_option
@output_option
@click.pass_obj
def set_schedule(client: Client, /, no_restart: bool, output: str, **chosen: object) -> None:
    """Set the schedule, like `every sunday` or `first monday`.

    WEEK is every, or for one run a month first, second, third, fourth or last. The window opens on WEEKDAY.
    """
    given = {name: value for name, value in chosen.items() if value is not None}
    if "timezone" not in given and client.get(PATH, returns=views.ScheduleStatus)["schedule"] is None:
        given["timezone"] = own_zone()
    print_schedule(
        client.request("PUT", PATH, {**given, "restart_hosts": not no_restart}, returns=views.ScheduleStatus),
        output,
    )


@schedule.command()
@output_option
@click.pass_obj
def off(client: Client, output: str) -> None:
    """Turn scheduled updates off.

    A run that has started continues: `provd cluster rollout end` ends it.
    """
    client.request("DELETE", PATH)
    print_schedule(client.get(PATH, returns=views.ScheduleStatus), output)


@schedule.command()
@output_option
@click.pass_obj
def resume(client: Client, output: str) -> None:
    """Allow scheduled updates again after a failure."""
    print_schedule(client.post(f"{PATH}/resume", returns=views.ScheduleStatus), output)


def print_schedule(found: views.ScheduleStatus, output: str) -> None:
    """Print the update schedule with its time zone, its next and last run, and why it is suspended."""
    if warning := found.get("warning"):
        click.secho(f"Warning: {warning}", fg="yellow", err=True)
    if output == "json":
        print_json(found)
        return
    upcoming = found["next_run"]
    last = found["last_run"]
    suspended = found["suspended"]
    print_fields(
        {
            "schedule": found["summary"],
            "time zone": found["schedule"] and (found.get("zone") or found["timezone"]),
            "next run": upcoming and with_zone(upcoming["opens_at"]),
            "suspended": suspended and f"{suspended['reason']} To go on: provd cluster schedule resume",
            "last run": last and f"{with_zone(last['at'])}  {last['message']}",
        }
    )
