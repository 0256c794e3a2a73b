"""Sends single requests to the inventory service. No error shows the token, and no redirect is followed."""

import re
from collections.abc import AsyncIterator, Mapping, Sequence
from contextlib import asynccontextmanager
from http import HTTPStatus

from attrs import frozen

from provd.config.inventory import BEARER, Find
from provd.config.provisioning import Config, read_credential
from provd.domain.errors import BadDocument, ConfigError, RegistrationFailed
from provd.domain.text.secrets import Secret, without
from provd.domain.text.untrusted_json import parse_json
from provd.inventory.replies import EntryId, entries_in, id_in, matches, may_be_cut_off
from provd.inventory.requests import OWN_CREATE, OWN_REMOVE, FilledRequest, Values, fill, fill_json, require
from provd.proxmox.credentials.files import credentials_dir
from provd.system.http.http_client import (
    NOT_SENT,
    AsyncClient,
    HTTPError,
    InvalidURL,
    Response,
    describe_failure,
    open_client,
)
from provd.system.http.reply_limit import ReplyTooLarge

LISTING_MARKS = 1_000_000
"""The limit of `parse_json` for a search, which may return each entry. One of NetBox has about 600."""
RETRIED = frozenset({408, 429})
"""Client errors that a retry can solve (RFC 9110 §15.5.9, RFC 6585 §4)."""
MOVED = frozenset({301, 307, 308})
"""The redirects that ask for the same request elsewhere. The others can follow a success."""
GONE = frozenset({404, 410})
LONGEST_REPLY = 600
"""The characters of a refusal that provd shows: enough for a list of invalid fields."""


@frozen
class Found:
    """The result of a search."""

    ids: Sequence[EntryId]
    """Those of the entries that match."""
    others: int = 0
    """The number of entries in the reply that do not."""
    may_be_cut_off: bool = False
    """The reply looks like a full page, so a match could be on the next one."""
    blank_reply: str = ""
    """The reply, if it has no list at all, such as `404`. A wrong path can get the same."""


@frozen
class InventoryClient:
    """Sends requests to one service. Its methods raise `RegistrationFailed`."""

    http: AsyncClient
    base_url: str
    token: Secret | None
    token_header: str = BEARER

    async def send(self, request: FilledRequest) -> Response:
        """Send one request, and return the response, whatever its status."""
        headers = self._authorization()
        if request.body is not None:
            headers[b"Content-Type"] = b"application/json"
        url = self.base_url.rstrip("/") + request.target
        try:
            return await self.http.request(request.method, url, content=request.body, headers=headers)
        except InvalidURL as exc:
            raise RegistrationFailed(
                f"the inventory URL {self.base_url} is not valid: {exc}", permanent=True
            ) from exc
        except ReplyTooLarge as exc:
            raise RegistrationFailed(
                f"provd cannot use the inventory at {self.base_url}: {exc}. Check the URL, "
                "and let a search return only what matches",
                permanent=True,
                may_have_acted=True,
            ) from exc
        except HTTPError as exc:
            # The library quotes invalid HTTP responses, which can contain the request.
            reason = without(self.token, describe_failure(exc))
            raise RegistrationFailed(
                f"the inventory at {self.base_url} cannot be reached: {reason}",
                permanent=False,
                may_have_acted=not isinstance(exc, NOT_SENT),
            ) from exc

    async def register(self, values: Values) -> None:
        """Create or replace an entry with provd's own protocol. Safe to cancel and to repeat."""
        response = await self.send(fill(OWN_CREATE, values))
        if response.status_code not in (200, 201, 204):
            raise self.error(response)

    async def unregister(self, hardware_id: str) -> None:
        """Delete an entry with provd's own protocol. A missing one counts as deleted."""
        response = await self.send(fill(OWN_REMOVE, {"hardware_id": hardware_id}))
        if response.status_code not in (200, 202, 204, *GONE):
            raise self.error(response)

    async def find(self, find: Find, values: Values) -> Found:
        """Search for the entries whose fields have these values. An unclear reply is an error."""
        require([find.match, find.body], values)
        response = await self.send(fill(find, values))
        if response.status_code in GONE or response.status_code == HTTPStatus.NO_CONTENT:
            return Found((), blank_reply=str(response.status_code))
        if not response.is_success:
            raise self.error(response)
        wanted = {name: fill_json(value, values) for name, value in find.match.items()}
        try:
            document = parse_json(response.content, max_marks=LISTING_MARKS)
            if document == {}:
                return Found((), blank_reply="{}")
            entries = entries_in(find, document, response.headers)
            ids = [id_in(entry, find.id) for entry in entries if matches(entry, wanted)]
            if None in ids:
                raise BadDocument(f"the entry has no ID in {find.id}. Correct infrastructure.find.id")
        except BadDocument as exc:
            raise RegistrationFailed(
                f"provd cannot use the reply to {self._shown(response)}: {exc}", permanent=True
            ) from exc
        return Found(
            [entry_id for entry_id in ids if entry_id is not None],
            others=len(entries) - len(ids),
            may_be_cut_off=may_be_cut_off(document, response.headers, len(entries)),
        )

    def error(self, response: Response) -> RegistrationFailed:
        """Build the error for an unsuccessful response. Client errors are permanent, except `RETRIED`."""
        return RegistrationFailed(
            f"the inventory at {self.base_url} answered {self.summary(response)}. "
            f"The request, {'with' if self.token else 'without'} a token, was: {self._shown(response)}",
            permanent=response.is_client_error and response.status_code not in RETRIED,
            may_have_acted=not response.is_client_error and response.status_code not in MOVED,
            status=response.status_code,
        )

    def summary(self, response: Response) -> str:
        """Return the status and the start of the response, on one line and without the token."""
        text = response.text
        if response.has_redirect_location:
            text = f"(not followed) {response.headers['Location']}"
        line = without(self.token, f"{response.status_code} {response.reason_phrase} {text}")
        printable = "".join(char if char.isprintable() else " " for char in line[: 4 * LONGEST_REPLY])
        return " ".join(printable.split())[:LONGEST_REPLY]

    def _shown(self, response: Response) -> str:
        """Return the method, path and body of the request that got this response."""
        request = response.request
        sent = f"{request.method} {request.url.raw_path.decode()} {request.content.decode()}"
        return without(self.token, sent.strip())

    def _authorization(self) -> dict[bytes, bytes]:
        """Return the header with the token, or no header without one."""
        if not self.token:
            return {}
        # The HTTP library would show the token in its error.
        if re.fullmatch(r"[!-~]+", self.token.reveal()) is None:
            raise RegistrationFailed(
                "the inventory token has a space, a line break or a non-ASCII character", permanent=True
            )
        name, _, value = self.token_header.partition(":")
        return {name.encode(): value.strip().replace("{token}", self.token.reveal()).encode()}


@asynccontextmanager
async def open_inventory(config: Config, environ: Mapping[str, str]) -> AsyncIterator[InventoryClient]:
    """Open a client for the configured service. Raises `RegistrationFailed` if its token cannot be read."""
    file = config.credentials.infrastructure_token_file
    try:
        token = read_credential(file, "infrastructure-token", credentials_dir(environ))
    except ConfigError as exc:
        raise RegistrationFailed(str(exc), permanent=True) from exc
    async with open_client() as http:
        yield InventoryClient(http, config.infrastructure.base_url, token, config.infrastructure.token_header)
