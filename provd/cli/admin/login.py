"""`provd login` and `provd logout`: use provd from another machine."""

import getpass
import json
import socket
import ssl
import sys
from contextlib import suppress
from hashlib import sha256
from urllib.parse import urlsplit

import click

from provd.cli import views
from provd.cli.client import Client, Json, login_file
from provd.cli.errors import Failed, Unreachable, WrongUse
from provd.cli.output import confirm, yes_option
from provd.cli.output_file import writing
from provd.domain.errors import Invalid
from provd.system import clock
from provd.system.http.authorities import system_context
lazy from provd.config.fields import fingerprint

POLL_SECONDS = 1.0


@click.command()
@click.argument("url")
@click.option("--token", "with_token", is_flag=True, help="Enter a token from `provd token create` instead.")
@click.option("--fingerprint", metavar="SHA256", help="Of provd's own certificate. Default: ask.")
@yes_option
def login(url: str, with_token: bool, fingerprint: str | None, yes: bool) -> None:
    """Use the provd at URL from this machine.

    Shows a code. An admin confirms it on the page Access of the dashboard.
    """
    url = url.rstrip("/")
    certificate = trusted_certificate(url, fingerprint, yes)
    client = Client.at(url, "", certificate)
    if with_token:
        token = click.prompt("Token", hide_input=True, err=True).strip()
    else:
        token = ask_for_token(client, url)
    Client.at(url, token, certificate).get("/api/status")
    save({"url": url, "token": token, "certificate": certificate})
    click.echo(f"Logged in to {url}. The token is in {login_file()}", err=True)


def trusted_certificate(url: str, expected: str | None, yes: bool) -> str:
    """Return the server's certificate in PEM once the user has confirmed it, or it matches `expected`.

    The result is empty if the system trusts the server already, or if the user accepts plain HTTP.
    """
    address = urlsplit(url)
    if address.scheme not in ("http", "https") or not address.hostname:
        raise click.BadParameter(f"{url!r} is not an address like https://provd.lan:8080", param_hint="URL")
    if address.scheme == "http":
        confirm("Without HTTPS, others on the network can read the token. Continue?", yes)
        return ""
    where = (address.hostname, address.port or 443)
    try:
        with (
            socket.create_connection(where, timeout=10) as tcp,
            system_context().wrap_socket(tcp, server_hostname=address.hostname),
        ):
            return ""
    except ssl.SSLCertVerificationError:
        certificate = ssl.get_server_certificate(where, timeout=10)
    except OSError as exc:
        raise Unreachable(f"{url} does not answer: {exc}") from exc
    actual = sha256(ssl.PEM_cert_to_DER_cert(certificate)).digest().hex(":").upper()
    if expected is None:
        click.echo(
            f"This machine does not trust the certificate of {url}. Compare its SHA-256 with the one that "
            f"`provd sign-in` prints there:\n{actual}",
            err=True,
        )
        if not sys.stdin.isatty():
            raise WrongUse("Confirm the certificate with --fingerprint")
        click.confirm("Is it the same?", abort=True, err=True)
    elif not is_same_fingerprint(expected, actual):
        raise Failed(
            f"The certificate of {url} does not match --fingerprint: its SHA-256 is {actual}. Someone may "
            "intercept the connection"
        )
    return certificate


def is_same_fingerprint(typed: str, found: str) -> bool:
    """Whether a fingerprint that the user typed, in any accepted format, equals the actual one."""
    try:
        return fingerprint(typed) == found
    except Invalid:
        return False


def ask_for_token(client: Client, url: str) -> str:
    """Request a login, print its code, and wait until an admin allows it in the dashboard.

    Returns the token.
    """
    wanted = client.post(
        "/api/logins",
        {"name": f"{getpass.getuser()}@{socket.gethostname()}"[:60]},
        returns=views.LoginSecretView,
    )
    click.echo(f"Open {url}/access and allow the login with the code", err=True)
    click.echo(f"\n    {click.style(wanted['code'], bold=True)}\n", err=True)
    while True:
        found = client.post("/api/logins/token", {"secret": wanted["secret"]}, returns=views.PickUpView)
        if found["token"] is not None:
            return str(found["token"])
        clock.sleep(POLL_SECONDS)


def save(saved: Json) -> None:
    """Write the URL, token and certificate to the login file, which only this user can read."""
    file = login_file()
    file.parent.mkdir(mode=0o700, parents=True, exist_ok=True)
    with writing(file, ()) as target:
        target.write(json.dumps(saved).encode())


@click.command()
@click.pass_obj
def logout(client: Client) -> None:
    """Revoke this machine's token and forget it."""
    if client.login is None:
        raise Failed("Not logged in. To log in: provd login URL")
    with suppress(Failed, Unreachable):
        client.request("DELETE", "/api/tokens/own")
    with suppress(WrongUse):  # It is unreadable.
        if Client().login not in (None, client.login):  # The token came from $PROVD_TOKEN.
            click.echo(
                f"Logged out of {client.login['url']}. The saved login is another one, and stays", err=True
            )
            return
    login_file().unlink(missing_ok=True)
    click.echo(f"Logged out of {client.login['url']}", err=True)
