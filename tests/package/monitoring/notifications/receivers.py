"""Real servers that notifications are sent to, each in a thread of its own."""

import json
import queue
import ssl
import warnings
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from email import message_from_bytes, policy
from functools import partial
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from threading import Thread
from typing import Any

import trio
from attrs import define, field, frozen

from deploy.lab.homelab import free_port
from support.timeouts import TIMEOUT

with warnings.catch_warnings():  # aiosmtpd 1.4.6 imports a name that Python 3.15 deprecates.
    warnings.filterwarnings("ignore", ".*ByteString", DeprecationWarning)
    from aiosmtpd.controller import Controller
    from aiosmtpd.smtp import SMTP, Envelope, Session


@frozen
class Request:
    path: str
    headers: dict[str, str]
    """Names in lower case."""
    body: bytes

    @property
    def json(self) -> Any:
        return json.loads(self.body)


@define(eq=False)
class WebServer:
    """Accepts every request, unless `status` says otherwise."""

    port: int = 0
    status: int = 200
    answer: bytes = b"{}"
    headers: dict[str, str] = field(factory=dict)
    tls: ssl.SSLContext | None = None
    refuses: Callable[[Request], bool] = lambda _: False
    """Such a request gets the status 400, and is not kept."""
    requests: queue.Queue[Request] = field(factory=queue.Queue)

    async def received(self) -> Request:
        return await trio.to_thread.run_sync(partial(self.requests.get, timeout=TIMEOUT))

    @contextmanager
    def up(self) -> Iterator[None]:
        receiver = self

        class Handler(BaseHTTPRequestHandler):
            def do_POST(self) -> None:
                body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
                headers = {name.lower(): value for name, value in self.headers.items()}
                if receiver.refuses(request := Request(self.path, headers, body)):
                    self.send_error(400)
                    return
                receiver.requests.put(request)
                self.send_response(receiver.status)
                self.send_header("Content-Length", str(len(receiver.answer)))
                for name, value in receiver.headers.items():
                    self.send_header(name, value)
                self.end_headers()
                self.wfile.write(receiver.answer)

            def do_GET(self) -> None:
                self.do_POST()

            def log_message(self, format: str, *args: object) -> None:
                pass

        with ThreadingHTTPServer(("127.0.0.1", self.port), Handler) as server:
            self.port = server.server_port
            if self.tls is not None:
                server.socket = self.tls.wrap_socket(server.socket, server_side=True)
            thread = Thread(target=server.serve_forever, kwargs={"poll_interval": 0.05})
            thread.start()
            try:
                yield
            finally:
                server.shutdown()
                thread.join()


@define(eq=False)
class MailServer:
    port: int = field(factory=free_port)
    mails: queue.Queue[Any] = field(factory=queue.Queue)
    tls: ssl.SSLContext | None = None

    async def handle_DATA(  # noqa: N802  # aiosmtpd calls it
        self, server: SMTP, session: Session, envelope: Envelope
    ) -> str:
        self.mails.put(message_from_bytes(envelope.content or b"", policy=policy.default))
        return "250 OK"

    async def received(self) -> Any:
        return await trio.to_thread.run_sync(partial(self.mails.get, timeout=TIMEOUT))

    @contextmanager
    def up(self) -> Iterator[None]:
        controller = Controller(self, hostname="127.0.0.1", port=self.port, tls_context=self.tls)
        controller.start()
        try:
            yield
        finally:
            controller.stop()
