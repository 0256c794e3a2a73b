"""Logins of an operator who is present, so that a second factor is possible.

After the password, the ticket is `PVE:!tfa!JSON:TIME::SIGNATURE`, and the JSON has the kinds of second
factors. The response is `KIND:CODE` in place of the password (pve-access-control 9.1).
"""

import json
import re
from collections.abc import Iterable
from urllib.parse import unquote

from provd.domain.errors import Invalid
from provd.domain.text.secrets import Secret
from provd.proxmox.api.client import ApiClient, CertificateChanged, Ticket

KINDS = {
    "totp": ("the code of your authenticator app", r"[0-9]{6,8}"),
    "recovery": ("a recovery key of Proxmox VE", r"[0-9a-f]{4}(-[0-9a-f]{4}){3}"),
    "yubico": ("a Yubico OTP", r"[a-z.]{32,64}"),
}
"""The second factors that can be typed, each with its description and the pattern of its codes.

WebAuthn only works on the pages of Proxmox VE itself.
"""

FIELD = "second_factor"


async def log_in(client: ApiClient, password: Secret, second_factor: Secret | None) -> None:
    """Log the API client in as root@pam, with the second factor if the account has one.

    Raises `Invalid` for a wrong password, code or fingerprint, and `ClusterFailed`.
    """
    try:
        ticket = await client.request_ticket(password)
    except CertificateChanged as exc:
        raise Invalid(
            f"{client.name} has the fingerprint {exc.actual}, not {exc.expected}. The password was not sent",
            "fingerprint",
        ) from exc
    if ticket is None:
        raise Invalid(f"{client.name} rejected the password of root@pam", "password")
    if ticket.NeedTFA:
        ticket = await client.request_ticket(respond(ticket, second_factor), challenge=ticket.ticket)
    if ticket is None:
        raise Invalid(
            f"the password is right, but {client.name} rejected the second factor. Try a new code", FIELD
        )
    client.use_ticket(ticket)


def respond(challenge: Ticket, second_factor: Secret | None) -> Secret:
    """Return the `KIND:CODE` response to a two-factor challenge.

    Raises `Invalid` for a code that is missing or cannot be right, because Proxmox VE counts wrong ones.
    """
    kinds = offered(challenge)
    if not kinds:
        raise Invalid(
            "the user root@pam has only a second factor that works in the browser, or its codes are locked. "
            "Add TOTP or recovery keys under Datacenter > Permissions > Two Factor, and try again"
        )
    if second_factor and (response := response_to(challenge, second_factor)):
        return response
    reason = f"the user root@pam has a second factor. Enter {describe(kinds)}"
    raise Invalid(reason, FIELD, [((FIELD,), reason)])


def response_to(challenge: Ticket, second_factor: Secret) -> Secret | None:
    """Return the code as `KIND:CODE`, or None if it has the form of no second factor that the account has."""
    code = "".join(second_factor.reveal().split()).lower()
    kind = next((kind for kind in offered(challenge) if re.fullmatch(KINDS[kind][1], code)), None)
    return Secret(f"{kind}:{code}") if kind is not None else None


def describe(kinds: Iterable[str]) -> str:
    """Return the descriptions of these kinds of second factors, joined with "or", for a prompt."""
    return " or ".join(KINDS[kind][0] for kind in kinds)


def offered(ticket: Ticket) -> list[str]:
    """Return the kinds of second factors that the challenge ticket offers and that can be typed.

    Returns all such kinds if the ticket has an unknown format.
    """
    found = re.match(r"PVE:!tfa!([^:]*):", ticket.ticket)
    try:
        challenge = json.loads(unquote(found[1])) if found else None
    except ValueError, RecursionError:
        challenge = None
    return [kind for kind in KINDS if not isinstance(challenge, dict) or challenge.get(kind)]
