"""The lab's inventory service. It speaks provd's own protocol, and keeps each entry in a file.

    python -m deploy.lab.vm_lab.iso.inventory DIRECTORY ADDRESS PORT

It is a process of its own, because it listens in the lab's LAN.
"""

import json
import re
import shutil
import sys
from http import HTTPStatus
from http.server import BaseHTTPRequestHandler
from pathlib import Path
from socketserver import TCPServer

from attrs import frozen

from deploy.lab.cluster.locked_file import write_document

PORT = 9000
BASE = "/api/v1"
TYPE_ID = "virtual-machine"
"""The inventory's ID of the trial's server type."""


@frozen
class Inventory:
    directory: Path

    def command(self, address: str, port: int = PORT) -> list[str]:
        """Return the command that serves this inventory."""
        return [sys.executable, "-m", __name__, str(self.directory), address, str(port)]

    def entry(self, hardware_id: str) -> object:
        """Return what provd has sent for this machine, or None."""
        file = self.directory / hardware_id
        return json.loads(file.read_text()) if file.exists() else None

    def put(self, hardware_id: str, entry: dict[str, object]) -> None:
        self.directory.mkdir(exist_ok=True)
        write_document(self.directory / hardware_id, entry)

    def clear(self) -> None:
        """Delete all entries, so that none of an earlier operation counts for the next one."""
        if self.directory.exists():
            shutil.rmtree(self.directory)


def serve(inventory: Inventory, address: str, port: int) -> None:
    class Handler(BaseHTTPRequestHandler):
        def do_PUT(self) -> None:
            body = self.rfile.read(int(self.headers["Content-Length"]))
            if server := re.fullmatch(f"{BASE}/servers/([0-9a-f-]+)", self.path):
                inventory.put(server[1], json.loads(body))
                self.send_response(HTTPStatus.NO_CONTENT)
                self.end_headers()
            else:
                self.send_error(HTTPStatus.NOT_FOUND, "A server is named by its UUID")

    # HTTPServer would look up its own name, and the LAN has no DNS.
    with TCPServer((address, port), Handler) as server:
        server.serve_forever()


if __name__ == "__main__":
    serve(Inventory(Path(sys.argv[1])), sys.argv[2], int(sys.argv[3]))
