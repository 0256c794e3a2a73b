"""The name server and the web servers of a node. This program runs in the node's private network.

Its argument is a directory with `certificate.pem`, `key.pem`, and a directory for each host in `web`.
"""

import socket
import ssl
import sys
from contextlib import suppress
from http import HTTPStatus
from http.server import SimpleHTTPRequestHandler, ThreadingHTTPServer
from socketserver import TCPServer
from threading import Thread

ROUTER = "192.0.2.1"


class Site(SimpleHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    disable_nagle_algorithm = True

    def do_GET(self) -> None:
        self.directory = f"{sys.argv[1]}/web/{self.headers['Host']}"
        if self.headers["Host"] == "enterprise.proxmox.com":
            self.send_response(HTTPStatus.UNAUTHORIZED)  # No node has a subscription.
            self.send_header("Content-Length", "0")
            self.end_headers()
        else:
            super().do_GET()

    def log_message(self, *_: object) -> None:
        pass


class Server(ThreadingHTTPServer):
    server_bind = TCPServer.server_bind  # HTTPServer would look up its own name.


def answer(query: bytes) -> bytes:
    """Each name has the router's IPv4 address, and no other record (RFC 1035 §4.1)."""
    question = query[12 : query.index(0, 12) + 5]
    wants_address = question.endswith(b"\0\1\0\1")
    header = query[:2] + bytes([0x81, 0x80, 0, 1, 0, wants_address, 0, 0, 0, 0])
    record = b"\xc0\x0c\0\1\0\1\0\0\0\0\0\4" + socket.inet_aton(ROUTER)
    return header + question + record * wants_address


def serve_names(names: socket.socket) -> None:
    while True:
        query, client = names.recvfrom(512)
        with suppress(OSError):
            names.sendto(answer(query), client)


def main() -> None:
    plain = Server((ROUTER, 80), Site)
    secure = Server((ROUTER, 443), Site)
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain(f"{sys.argv[1]}/certificate.pem", f"{sys.argv[1]}/key.pem")
    secure.socket = context.wrap_socket(secure.socket, server_side=True)
    names = socket.socket(type=socket.SOCK_DGRAM)
    names.bind(("", 53))
    Thread(target=plain.serve_forever, daemon=True).start()
    Thread(target=secure.serve_forever, daemon=True).start()
    Thread(target=serve_names, args=[names], daemon=True).start()
    print("ready", flush=True)
    sys.stdin.read()


if __name__ == "__main__":
    main()
