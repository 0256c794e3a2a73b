"""`provd sign-in`, `provd session` and `provd token`: who can use provd."""

import re

import click

from provd.cli import views
from provd.cli.client import Client
from provd.cli.errors import Failed
from provd.cli.output import age, minute, output_option, print_json, print_table
from provd.domain.roles import Role
lazy from provd.cli.offline import create_sign_in_link

HOURS = {"h": 1, "d": 24}
ROLE = click.Choice([role.value for role in Role])


@click.command("sign-in")
@click.option("--user", metavar="NAME", help="The name in the activity log.")
@click.option("--role", type=ROLE, default=Role.ADMIN.value, show_default=True)
@click.pass_obj
def sign_in(client: Client, user: str | None, role: str) -> None:
    """Print a link that signs in one browser."""
    if client.is_offline:
        link = create_sign_in_link(client.config_file, user or "", Role(role))
    else:
        link = client.post("/api/sign-in-links", {"user": user, "role": role}, returns=views.LinkView)
    click.echo(link["url"])
    click.echo("The link works once, within 15 minutes.", err=True)
    if link["fingerprint"]:
        click.echo(
            f"The browser warns about provd's certificate. Compare its SHA-256:\n{link['fingerprint']}",
            err=True,
        )
    for problem in (
        () if client.is_offline else client.get("/api/status", returns=views.StatusView)["problems"]
    ):
        if problem["name"] == "Public URL":
            click.echo(f"Warning: the link may not work. {problem['message']} {problem['advice']}", err=True)


@click.group()
def session() -> None:
    """Browsers that are signed in."""


@session.command("list")
@output_option
@click.pass_obj
def list_sessions(client: Client, output: str) -> None:
    """List all sessions."""
    sessions = client.get("/api/sessions", returns=views.SessionList)["sessions"]
    if output == "json":
        print_json(sessions)
        return
    rows = [
        (
            session["id"],
            session["name"],
            session["role"],
            session["address"],
            session["browser"],
            age(session["last_seen_at"]),
        )
        for session in sessions
    ]
    print_table(
        ("id", "user", "role", "address", "browser", "last seen"), rows, none="No browser is signed in"
    )


@session.command("revoke")
@click.argument("ids", type=int, nargs=-1, required=True, metavar="ID...")
@click.pass_obj
def revoke_sessions(client: Client, ids: tuple[int, ...]) -> None:
    """Sign browsers out."""
    for number in ids:
        client.request("DELETE", f"/api/sessions/{number}")
        click.echo(f"Revoked session {number}", err=True)


@click.group()
def token() -> None:
    """Tokens for programs and for the command line on other machines."""


def parse_hours(_context: click.Context, _option: click.Parameter, text: str | None) -> int | None:
    """Convert the value of `--expires`, such as `12h` or `90d`, to hours.

    None means that it was not given.
    """
    if text is None:
        return None
    match = re.fullmatch(r"([1-9][0-9]{0,3})([hd])", text)
    if match is None:
        raise click.BadParameter(f"{text!r} is not a time like 12h or 90d")
    return int(match[1]) * HOURS[match[2]]


@token.command("create")
@click.argument("name")
@click.option("--role", type=ROLE, default=Role.OPERATE.value, show_default=True)
@click.option("--expires", "hours", callback=parse_hours, metavar="TIME", help="12h, 90d, …  Default: never.")
@click.pass_obj
def create_token(client: Client, name: str, role: str, hours: int | None) -> None:
    """Create a token and print it. provd stores only a hash of it."""
    click.echo(
        client.post("/api/tokens", {"name": name, "role": role, "hours": hours}, returns=views.NewTokenView)[
            "token"
        ]
    )


@token.command("list")
@output_option
@click.pass_obj
def list_tokens(client: Client, output: str) -> None:
    """List all tokens."""
    tokens = client.get("/api/tokens", returns=views.TokenList)["tokens"]
    if output == "json":
        print_json(tokens)
        return
    rows = [
        (
            token["name"],
            token["role"],
            token["state"],
            minute(token["created_at"]),
            minute(token["expires_at"]),
            age(token["last_used_at"]),
        )
        for token in tokens
    ]
    print_table(
        ("name", "role", "state", "created", "expires", "last used"), rows, none="There are no tokens"
    )


@token.command("revoke")
@click.argument("name")
@click.pass_obj
def revoke_token(client: Client, name: str) -> None:
    """Revoke a token from its next request on."""
    tokens = client.get("/api/tokens", returns=views.TokenList)["tokens"]
    wanted = next((token for token in tokens if token["name"] == name and token["state"] == "valid"), None)
    if wanted is None:
        raise Failed(f"There is no valid token {name}. See `provd token list`")
    client.request("DELETE", f"/api/tokens/{wanted['id']}")
    click.echo(f"Revoked {name}", err=True)
