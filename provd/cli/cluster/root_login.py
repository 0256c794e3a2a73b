"""Asks for what a login as root@pam needs: the fingerprint, the password and a second factor."""

import sys
from collections.abc import Callable
from typing import Any

import click

from provd.cli import views
from provd.cli.client import Client, Json
from provd.cli.errors import WrongUse
from provd.cli.output import password_option

PATH = "/api/cluster/connection"
CORRECTIONS = 3


def login_options[Command: Callable[..., Any]](command: Command) -> Command:
    """Add the options of a root login: `--fingerprint`, `--password-file` and `--second-factor`."""
    fingerprint = click.option(
        "--fingerprint", help="SHA-256 of the node's certificate. Default: show it, and ask."
    )
    code = click.option(
        "--second-factor", metavar="CODE", help="A TOTP code, a recovery key of Proxmox VE, or a Yubico OTP."
    )
    return fingerprint(password_option(code(command)))


def ask_login(
    client: Client, address: str, fingerprint: str | None, password: str | None, second_factor: str | None
) -> Json:
    """Return the request fields for a login as root@pam on a node.

    Without a fingerprint, it fetches the node's, and asks to confirm it unless provd knows it. Without a
    password, it prompts for one.
    """
    if fingerprint is None:
        found = client.post(f"{PATH}/fingerprint", {"address": address}, returns=views.FingerprintView)
        address = found["address"]
        fingerprint = found["fingerprint"]
        if not found.get("known"):
            advice = "Compare it with the output of `pvenode cert info` on that node."
            confirm_fingerprint(address, found["fingerprint"], advice)
    return {
        "address": address,
        "fingerprint": fingerprint,
        "password": ask_password(password),
        "second_factor": second_factor,
    }


def ask_password(given: str | None) -> str:
    """Return `given`, or else prompt for the password of root@pam. Raises `WrongUse` without a terminal."""
    if given is not None:
        return given
    if not sys.stdin.isatty():
        raise WrongUse("Pass the password of root@pam with --password-file")
    return str(click.prompt("Password of root@pam", hide_input=True, err=True))


def confirm_fingerprint(address: str, fingerprint: str, advice: str) -> None:
    """Show a certificate's fingerprint, and abort unless the user confirms it.

    Raises `WrongUse` without a terminal.
    """
    shown = f"The certificate of {address} has the fingerprint\n  {fingerprint}\n{advice}"
    if not sys.stdin.isatty():
        raise WrongUse(f"{shown} Then pass it with --fingerprint")
    click.confirm(f"{shown} Is it the same?", abort=True, err=True)


def retry_login[View](login: Json, send: Callable[[], View]) -> View:
    """Call `send`, whose request contains `login`, and return its response.

    On a terminal, it prompts after a wrong password or a missing second factor, updates `login`, and tries
    again, up to three times. Afterwards it removes the second factor from `login`.
    """
    try:
        for _ in range(CORRECTIONS if sys.stdin.isatty() else 0):
            try:
                return send()
            except WrongUse as exc:
                if exc.field in ("password", "onto.password"):
                    click.echo(exc.message, err=True)
                    login["password"] = click.prompt("Password of root@pam", hide_input=True, err=True)
                elif _is_about_second_factor(exc) and not login.get("second_factor"):
                    login["second_factor"] = click.prompt(exc.message, err=True)
                else:
                    raise
        return send()
    finally:
        login.pop("second_factor", None)  # A code works only once.


def _is_about_second_factor(exc: WrongUse) -> bool:
    return [error["path"] for error in exc.errors] == [["second_factor"]]
