"""The web server of a simulated power device."""

import hashlib
import re
import secrets
from contextlib import suppress
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from threading import Thread

NONCE = secrets.token_hex(16)


class Device(ThreadingHTTPServer):
    """Serves inside a `with` block."""

    daemon_threads = False

    def __init__(self, handler, tls=None):
        super().__init__(("127.0.0.1", 0), handler)
        self.tls = tls
        self.url = f"{'https' if tls else 'http'}://127.0.0.1:{self.server_port}"
        self.password = secrets.token_urlsafe(12)
        self.orders = []
        self.thread = Thread(target=self.serve_forever, args=[0.02])

    def __enter__(self):
        self.thread.start()
        return self

    def __exit__(self, *_):
        self.shutdown()
        self.thread.join()
        self.server_close()


class Handler(BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    disable_nagle_algorithm = True

    def handle(self):
        with suppress(ConnectionError):
            if self.server.tls:
                self.rfile.close()
                self.rfile = self.wfile = self.server.tls.accept(self.connection)
            super().handle()

    def require_digest(self, realm, algorithm=None):
        """Whether the user `admin` has logged in (RFC 7616). Sends a challenge if not."""

        def digest(*parts):
            return hashlib.new(algorithm or "md5", ":".join(parts).encode()).hexdigest()

        given = dict(re.findall(r'(\w+)="?([^",]+)', self.headers.get("Authorization", "")))
        if given.get("nonce") == NONCE:
            user = digest("admin", realm, self.server.password)
            request = digest(self.command, self.path)
            if given["response"] == digest(user, NONCE, given["nc"], given["cnonce"], "auth", request):
                return True
        named = f", algorithm={algorithm}" if algorithm else ""
        self.respond(
            401, "", {"WWW-Authenticate": f'Digest realm="{realm}", nonce="{NONCE}", qop="auth"{named}'}
        )
        return False

    def respond(self, status, text="", headers=None):
        self.send_response(status)
        for name, value in {**(headers or {}), "Content-Length": str(len(text))}.items():
            self.send_header(name, value)
        self.end_headers()
        self.wfile.write(text.encode())
