"""`provd attention`: lists, accepts and reopens alerts."""

import click

from provd.cli import views
from provd.cli.client import Client
from provd.cli.output import age, output_option, print_json


@click.group()
def attention() -> None:
    """What needs you, and the lasting conditions that you have accepted."""


@attention.command("list")
@output_option
@click.pass_obj
def list_concerns(client: Client, output: str) -> None:
    """List the open and the accepted conditions, with their IDs."""
    health = client.get("/api/health", returns=views.ClusterHealthView)
    alerts = [*health["attention"], *health["accepted"]]
    if output == "json":
        print_json(alerts)
    else:
        click.echo("\n\n".join(map(_format_alert, alerts)) or "Nothing needs attention")


@attention.command()
@click.argument("concern", metavar="ID")
@click.pass_obj
def accept(client: Client, concern: str) -> None:
    """Live with a condition. It returns only if it gets worse, or ends and begins again."""
    client.post("/api/health/accept", {"id": concern})
    click.echo(f"Accepted {concern}. provd tells you if it gets worse", err=True)


@attention.command()
@click.argument("concern", metavar="ID")
@click.pass_obj
def reopen(client: Client, concern: str) -> None:
    """No longer accept a condition."""
    client.post("/api/health/reopen", {"id": concern})
    click.echo(f"{concern} is no longer accepted", err=True)


def _format_alert(alert: views.ConcernView) -> str:
    """Format an alert in three lines: its ID and state, its message, and what to do."""
    state = "open, can be accepted" if alert["can_accept"] else "open"
    if accepted := alert["accepted"]:
        state = f"accepted by {accepted['by']}, {age(accepted['at'])}"
    remedy = f"{alert['advice']} Run `{alert['action']['command']}`.".lstrip()
    return f"{alert['id']} ({state})\n  {alert['message']}\n  {remedy}"
