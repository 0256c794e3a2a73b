"""Asks for what a login as root@pam needs: the fingerprint, the password and a second factor."""

import sys
from collections.abc import Callable

import click

from provd.cli.client import Client, Json
from provd.cli.errors import WrongUse
from provd.cli.output import Command, password_option

PATH = "/api/cluster/connection"


def login_options(command: Command) -> Command:
    fingerprint = click.option(
        "--fingerprint", help="SHA-256 of the node's certificate. Default: show it, and ask."
    )
    code = click.option(
        "--second-factor", metavar="CODE", help="A TOTP code, a recovery key or a Yubico OTP."
    )
    return fingerprint(password_option(code(command)))


def ask_login(
    client: Client, address: str, fingerprint: str | None, password: str | None, second_factor: str | None
) -> Json:
    """The fields of a request. It asks for those that are missing."""
    asks = sys.stdin.isatty()
    if fingerprint is None:
        found = client.post(f"{PATH}/fingerprint", {"address": address})
        address, fingerprint = found["address"], found["fingerprint"]
        shown = (
            f"The certificate of {address} has the fingerprint\n  {fingerprint}\n"
            "Compare it with the output of `pvenode cert info` on that node."
        )
        if not asks:
            raise WrongUse(f"{shown} Then pass it with --fingerprint")
        click.confirm(f"{shown} Is it the same?", abort=True, err=True)
    if password is None:
        if not asks:
            raise WrongUse("Pass the password of root@pam with --password-file")
        password = click.prompt("Password of root@pam", hide_input=True, err=True)
    return {
        "address": address,
        "fingerprint": fingerprint,
        "password": password,
        "second_factor": second_factor,
    }


def with_login(login: Json, send: Callable[[], Json]) -> Json:
    """Send a request that has `login`. If it needs a second factor, ask for one and send it again."""
    try:
        return send()
    except WrongUse as exc:
        is_missing = [one["path"] for one in exc.errors] == [["second_factor"]]
        if not sys.stdin.isatty() or login.get("second_factor") or not is_missing:
            raise
        login["second_factor"] = click.prompt(exc.message, err=True)
        return send()
    finally:
        login.pop("second_factor", None)  # A code works only once.
