"""Executes a POST request with an `Idempotency-Key` only once, however often it is sent.

Clients repeat a request when they did not get the response (draft-ietf-httpapi-idempotency-key-header). So a
request with a key continues after its client has disconnected. Responses stay in memory, because they can
contain secrets. After a restart, provd knows only that it has received the request, and refuses the
repetition.
"""

import hashlib
from collections import OrderedDict
from collections.abc import Awaitable, Callable
from functools import partial, wraps
from typing import cast

import trio
from attrs import field, frozen
from quart import Quart, Response, g, request
from werkzeug.datastructures import Headers
from werkzeug.exceptions import HTTPException

from provd.domain.errors import Conflict, Invalid, ProvdError
from provd.store.admin import idempotency_keys
from provd.store.database import Store, now
from provd.system.keys import Seal
from provd.web.http.endpoints import routes_of
from provd.web.http.request_bodies import request_body
from provd.web.http.request_security import Plane

HEADER = "Idempotency-Key"
LONGEST_KEY = 200
MOST_RESPONSES = 1_000
SECONDS_TO_FINISH = 20
"""How long a request may continue after its client has disconnected, or provd stops."""

View = Callable[..., Awaitable[Response]]


@frozen
class SavedResponse:
    """A copy of a response, because Quart changes responses when it sends them."""

    status: int
    headers: tuple[tuple[str, str], ...]
    body: bytes

    def repeat(self) -> Response:
        """Return a new response with the saved content and the header `Idempotent-Replayed`."""
        response = Response(self.body, status=self.status, headers=dict(self.headers))
        response.headers["Idempotent-Replayed"] = "true"
        return response


def install(app: Quart, store: Store, seal: Seal) -> None:
    """Make all POST endpoints that need a sign-in honor `Idempotency-Key`.

    Call it after they are registered.
    """
    keys = IdempotencyKeys(store, seal)
    for rule, route, _ in routes_of(app):
        if "POST" in (rule.methods or ()) and route.plane is Plane.OPERATOR:
            view = cast("View", app.view_functions[rule.endpoint])
            app.view_functions[rule.endpoint] = keys.once(view)


@frozen(eq=False)
class IdempotencyKeys:
    """Tracks idempotency keys: which are in progress, and the responses to replay for those that are done."""

    _store: Store
    _seal: Seal
    _answers: OrderedDict[str, SavedResponse] = field(init=False, factory=OrderedDict)
    _busy: dict[str, trio.Event] = field(init=False, factory=dict)

    def once(self, view: View) -> View:
        """Wrap `view` so that it runs only once for each user and `Idempotency-Key`.

        A repetition gets the saved response. Requests without the header run as usual.
        """

        @wraps(view)
        async def respond(**path: object) -> Response:
            """Run the view, or replay its response if the user has sent this `Idempotency-Key` before."""
            sent = request.headers.get(HEADER)
            if sent is None:
                return await view(**path)
            if not 0 < len(sent) <= LONGEST_KEY:
                raise Invalid(f"must have 1 to {LONGEST_KEY} characters", HEADER)
            return await self._respond(digest(g.actor, sent), partial(view, **path))

        return respond

    async def _respond(self, key: str, view: View) -> Response:
        """Run `view` if `key` is new, else replay the saved response. Requests with one key wait in turn.

        Raises `Invalid` if the key was used for another request, and `Conflict` if the response is lost.
        """
        while (busy := self._busy.get(key)) is not None:
            await busy.wait()
        self._busy[key] = done = trio.Event()
        try:
            plain = digest(request.method, request.full_path, (await request_body()).hex())
            # The body can have a password. Without the sealing key, a backup must not help to guess it.
            fingerprint = self._seal.token(f"idempotency_keys/{plain}").reveal()
            earlier = await self._store.write(lambda db: idempotency_keys.claim(db, key, fingerprint, now()))
            if earlier is None:
                return await self._execute(key, view)
            if earlier and earlier != fingerprint:
                raise Invalid("this key was used for another request: each request needs its own", HEADER)
            if key in self._answers:
                return self._answers[key].repeat()
            raise Conflict(
                "provd has received this request before, but was interrupted. Check what it has done. To "
                f"execute it again, send it with another {HEADER}"
            )
        finally:
            del self._busy[key]
            done.set()

    async def _execute(self, key: str, view: View) -> Response:
        """Run `view`, and save its response for `key`, or release the key if the request is refused.

        If the client disconnects or provd stops, the view still has `SECONDS_TO_FINISH`.
        """
        shielded = trio.CancelScope(shield=True)
        async with trio.open_nursery() as nursery:
            nursery.start_soon(_set_deadline_on_cancel, shielded)
            with shielded:
                try:
                    response = await view()
                except* ProvdError, HTTPException:
                    with trio.move_on_after(SECONDS_TO_FINISH, shield=True):
                        await self._release(key)
                    raise
                if response.status_code < 400:
                    self._save_response(
                        key, response.status_code, response.headers, await response.get_data(False)
                    )
                else:
                    await self._release(key)
            nursery.cancel_scope.cancel()
        return response

    def _save_response(self, key: str, status: int, headers: Headers, body: bytes) -> None:
        """Save a response in memory for replay, and drop the oldest beyond `MOST_RESPONSES`."""
        self._answers[key] = SavedResponse(status, tuple(headers.items()), body)
        if len(self._answers) > MOST_RESPONSES:
            self._answers.popitem(last=False)

    async def _release(self, key: str) -> None:
        """Forget `key` after an error. Nothing has changed, so the same request can be tried again."""
        await self._store.write(lambda db: idempotency_keys.release(db, key))


async def _set_deadline_on_cancel(scope: trio.CancelScope) -> None:
    """Wait until this task is cancelled, then give the shielded `scope` `SECONDS_TO_FINISH` to end."""
    try:
        await trio.sleep_forever()
    finally:
        scope.deadline = trio.current_time() + SECONDS_TO_FINISH


def digest(*texts: str) -> str:
    """Return the SHA-256 of the texts, joined by NUL, in hex."""
    return hashlib.sha256("\0".join(texts).encode()).hexdigest()
