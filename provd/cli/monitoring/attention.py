"""`provd attention`: what needs a person, and what the owner has accepted."""

import click

from provd.cli.client import Client, Json
from provd.cli.output import age, output_option, print_json


@click.group()
def attention() -> None:
    """What needs you, and the lasting conditions that you have accepted."""


@attention.command("list")
@output_option
@click.pass_obj
def list_concerns(client: Client, output: str) -> None:
    """List the open and the accepted conditions, with their IDs."""
    health = client.get("/api/health")
    found = [*health["attention"], *health.get("accepted", ())]
    if output == "json":
        print_json(found)
    else:
        click.echo("\n\n".join(map(_described, found)) or "Nothing needs attention")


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


def _described(one: Json) -> str:
    """An older daemon sends neither IDs nor acceptances."""
    state = "open, can be accepted" if one.get("can_accept") else "open"
    if accepted := one.get("accepted"):
        state = f"accepted by {accepted['by']}, {age(accepted['at'])}"
    remedy = f"{one['advice']} Run `{one['action']['command']}`.".lstrip()
    return f"{one.get('id', one['name'])} ({state})\n  {one['message']}\n  {remedy}"
