"""The client of the REST API: over provd's Unix socket, or over the network after `provd login`."""

import errno
import json
import os
import re
import socket
import time
from collections.abc import Collection, Iterator, Mapping
from contextlib import AbstractContextManager, contextmanager, suppress
from difflib import get_close_matches
from functools import cached_property, partial
from pathlib import Path
from typing import Any, overload
from urllib.parse import quote, urlencode
lazy import subprocess

import click

from provd.cli import views
from provd.cli.errors import (
    Blocked,
    Failed,
    NotAccepted,
    Outdated,
    TooSoon,
    Unanswered,
    Unreachable,
    WrongUse,
)
from provd.cli.slow_requests import PLAN_SECONDS, shown_if_slow, subject_of
from provd.domain.text.untrusted_json import one_line
from provd.domain.text.wording import capitalized
from provd.system.http.local_socket import SERVICE, socket_path
from provd.system.installation import in_daemons_container, start_command
from provd.system.small_files import LARGEST_CERTIFICATES, read_file
lazy from provd.admin.settings.layers import load_file
lazy from provd.system.http.command_http import Response, SyncHttpClient, TransportError

Json = dict[str, Any]
"""The body of a request, or a file. Responses have the types in `views`."""

STREAM_SECONDS = 30.0
"""The default read timeout of a stream. provd sends a heartbeat every 10 seconds."""
START_SECONDS = 60.0
"""How long a command waits for a daemon that is starting."""
INVALID = (400, 422)
"""The HTTP status codes that mean wrong arguments."""
DEFAULT_CONFIG = Path("/etc/provd/provisioning.yaml")
DEFAULT_STATE = Path("/var/lib/provd")


def chosen_fields(options: Mapping[str, Any]) -> Json:
    """Return the options that are set, for a request. The daemon has the defaults of the others."""
    return {name: value for name, value in options.items() if value}


def login_file() -> Path:
    """Return the path of the file in which `provd login` saves the URL, token and certificate."""
    return Path(click.get_app_dir("provd")) / "login.json"


class Client:
    """A synchronous client of provd's REST API. It finds the daemon at the first request."""

    def __init__(self, server: str | None = None, config: Path | None = None) -> None:
        """Take the global options: `server` is a URL or a socket path, `config` the configuration file."""
        self._server = server
        self._config = config
        self._hostnames: list[str] = []

    @classmethod
    def at(cls, url: str, token: str, certificate: str) -> Client:
        """Return a client for the provd on another machine, without reading the saved login.

        `certificate` is in PEM, or empty if the system trusts the server's certificate.
        """
        client = cls()
        client.login = {"url": url, "token": token, "certificate": certificate}
        return client

    @property
    def config_file(self) -> Path | None:
        """Return the file given with `--config`, or None for the default file, which need not exist."""
        return self._config

    # --- where provd is ---

    @cached_property
    def login(self) -> Json | None:
        """Return the URL, token and certificate for a remote provd, or None to use the local socket.

        They come from the last `provd login`, or from `--server` with $PROVD_TOKEN. Raises `WrongUse` if the
        login file is unreadable, or if there is no login for `--server`.
        """
        given = self._server or ""
        if given.startswith("/") or (self._config is not None and not given):
            return None
        try:
            saved: Json = json.loads(read_file(login_file(), LARGEST_CERTIFICATES))
        except FileNotFoundError:
            saved = {}
        except (OSError, ValueError) as exc:
            raise WrongUse(f"Cannot read {login_file()}: {exc}. Run `provd login URL` again") from exc
        if not given:
            return saved or None
        if token := os.environ.get("PROVD_TOKEN"):
            return {"url": given, "token": token, "certificate": ""}
        if saved.get("url") != given.rstrip("/"):
            raise WrongUse(f"Not logged in to {given}. Run: provd login {given}")
        return saved

    @cached_property
    def socket(self) -> Path:
        """Return the path of the Unix socket of the provd on this machine."""
        if self._server:
            return Path(self._server)
        if self.config_file in (None, DEFAULT_CONFIG) and not os.environ.get("RUNTIME_DIRECTORY"):
            # Without systemd, `provd serve` has its socket in the state directory.
            by_hand = socket_path(Path(os.environ.get("STATE_DIRECTORY") or DEFAULT_STATE), {})
            return by_hand if os.access(by_hand, os.F_OK) and not os.access(SERVICE, os.F_OK) else SERVICE
        return socket_path(load_file(self.config_file, os.environ).paths.state_dir, os.environ)

    @property
    def place(self) -> str:
        """Return the URL or socket path of the daemon, for messages."""
        return str(self.login["url"] if self.login else self.socket)

    @cached_property
    def is_offline(self) -> bool:
        """Whether the commands are for the provd on this machine, and it is not running.

        Raises `Unreachable` if this user may not connect to its socket.
        """
        if self.login is not None:
            return False
        # `docker compose up -d` returns before provd listens. A command that used the database itself
        # meanwhile would keep provd from starting.
        deadline = time.monotonic() + (START_SECONDS if in_daemons_container() else 0)
        while not self._is_listening():
            if time.monotonic() >= deadline:
                return True
            time.sleep(0.1)
        return False

    def _is_listening(self) -> bool:
        with socket.socket(socket.AF_UNIX, socket.SOCK_STREAM) as probe:
            problem = probe.connect_ex(str(self.socket))
        if problem in (errno.EACCES, errno.EPERM):
            raise Unreachable(
                f"Permission denied for {self.socket}. Use sudo, or join the group provd: "
                "sudo usermod -aG provd $USER, then log out and in again"
            )
        return problem == 0

    @cached_property
    def _http(self) -> SyncHttpClient:
        """Return the HTTP client for the saved login or the local socket.

        Raises `Unreachable`, with advice, if the local daemon is not running.
        """
        if self.login is not None:
            token = self.login["token"]
            headers = {"Authorization": f"Bearer {token}"} if token else {}
            return SyncHttpClient(self.login["url"], headers, self.login["certificate"])
        if self.is_offline:
            if self.socket == SERVICE and (reason := service_failure()):
                raise Unreachable(
                    f"provd does not start: {reason}\nCorrect this, then run `systemctl restart provd`"
                )
            raise Unreachable(
                f"provd is not running on this machine ({self.socket}). Start it with `{start_command()}`, "
                "or use the provd of another machine with `provd login URL`"
            )
        sudo_user = os.environ.get("SUDO_USER")
        headers = {"Sudo-User": quote(sudo_user, safe="@ ")} if sudo_user else {}
        return SyncHttpClient(self.socket, headers)

    # --- requests ---

    @overload
    def get[View](self, path: str, /, *, returns: type[View], **query: object) -> View: ...
    @overload
    def get(self, path: str, /, **query: object) -> object: ...
    def get(self, path: str, /, **query: Any) -> object:
        return self.request("GET", path, **query)

    @overload
    def post[View](self, path: str, body: object = None, *, returns: type[View], **query: object) -> View: ...
    @overload
    def post(self, path: str, body: object = None, **query: object) -> object: ...
    def post(self, path: str, body: object = None, **query: Any) -> object:
        return self.request("POST", path, body, **query)

    @overload
    def request[View](
        self, method: str, path: str, body: object = None, /, *, returns: type[View], **query: object
    ) -> View: ...
    @overload
    def request(self, method: str, path: str, body: object = None, /, **query: object) -> object: ...
    def request(
        self, method: str, path: str, body: object = None, /, *, returns: object = None, **query: object
    ) -> object:
        """Send a request with a JSON body, and return the JSON of the response, or None if it is empty.

        `returns` names its type in `views`. Raises `Failed`, `WrongUse`, `Blocked` or `Unreachable`.
        """
        sent = None if body is None else json.dumps(body, ensure_ascii=False).encode()
        headers = {} if body is None else {"Content-Type": "application/json"}
        limit = {"seconds": PLAN_SECONDS} if subject_of(path) else {}
        with (
            shown_if_slow(path, partial(next, self._slow_reads())),
            self._send(method, _target(path, query), body=sent, headers=headers, **limit) as response,
        ):
            content = response.read()
        return json.loads(content) if content else None

    def _slow_reads(self) -> Iterator[str]:
        """Yield the read that a plan has begun to wait for since the last item, or an empty text."""
        newest = None
        while True:
            rows: list[Any] = []
            query = {"limit": 1} if newest is None else {"after": newest}
            with suppress(click.ClickException), self.stream("/api/activity", 2.0, **query) as response:
                rows = json.loads(response.read())["activity"]
            waits = [row for row in rows if row["event"] == "node.slow" and row["operation_id"] is None]
            yield waits[-1]["message"] if waits and newest is not None else ""
            newest = rows[-1]["id"] if rows else newest

    def append[View](self, path: str, offset: int, data: bytes, *, returns: type[View]) -> View:
        """Send the chunk of an upload that begins at `offset`, and return the new state of the upload."""
        headers = {"Content-Type": "application/offset+octet-stream", "Upload-Offset": str(offset)}
        with self._send("PATCH", path, body=data, headers=headers) as response:
            upload: View = json.loads(response.read())
        return upload

    def stream(
        self, path: str, seconds: float = STREAM_SECONDS, /, **query: object
    ) -> AbstractContextManager[Response]:
        """Open a GET request whose response is read as it arrives. `seconds` is the read timeout."""
        return self._send("GET", _target(path, query), seconds=seconds)

    @contextmanager
    def _send(self, method: str, target: str, **details: Any) -> Iterator[Response]:
        """Send a request and yield its response.

        Error statuses and connection failures raise command errors.
        """
        try:
            with self._http.request(method, target, **details) as response:
                if response.status >= 400:
                    body = response.read()
                    raise error_of_response(response.status, response.content_type, body, self._hostnames)
                yield response
        except TransportError as exc:
            raise Unreachable(f"provd at {self.place} does not respond: {exc}") from exc

    # --- hosts ---

    def hosts(self) -> list[views.HostView]:
        """Return all registered hosts, from all pages of the list."""
        hosts: list[views.HostView] = []
        path: str | None = "/api/hosts?limit=1000"
        while path:
            page = self.get(path, returns=views.HostList)
            hosts += page["hosts"]
            path = page["next"]
        self._hostnames = [host["hostname"] for host in hosts]
        return hosts

    def host(self, name: str) -> views.HostView:
        """Return the host with this name, MAC address or ID. Raises `Failed`, and suggests a similar name."""
        hosts = self.hosts()
        for host in hosts:
            if name.lower() in (host["hostname"].lower(), str(host["id"])):
                return host
        for host in hosts:
            if re.sub("[-:. ]", "", name.lower()) == host["mac"].replace(":", ""):
                return host
        names = [host["hostname"] for host in hosts]
        close = get_close_matches(name, names, n=1)
        advice = f"Did you mean {close[0]}?" if close else "`provd host list` shows all hosts"
        raise Failed(f"Host {name} not found. {advice}")


def service_failure() -> str:
    """Return why the systemd service has failed, or an empty text if it was stopped or does not exist."""
    command = ["systemctl", "show", "--property=Result,ExecMainStatus,StatusText", "provd.service"]
    try:
        shown = subprocess.run(command, capture_output=True, text=True, timeout=5).stdout
    except OSError, subprocess.TimeoutExpired:
        return ""
    properties = dict(line.partition("=")[::2] for line in shown.splitlines())
    if properties.get("Result", "success") == "success":
        return ""
    # After another exit code, the text may still be that of the running daemon.
    is_mistake = (properties["Result"], properties.get("ExecMainStatus")) == (
        "exit-code",
        str(WrongUse.exit_code),
    )
    return (is_mistake and properties.get("StatusText")) or "`systemctl status provd` shows why"


def error_of_response(
    status: int, content_type: str, body: bytes, hostnames: Collection[str] = ()
) -> click.ClickException:
    """Return the command error for an HTTP error response, usually a problem document (RFC 9457).

    A message that begins with one of `hostnames` keeps its spelling.
    """
    try:
        document = json.loads(body)
    except ValueError:
        if status in (502, 503, 504):
            return Unreachable(f"provd does not respond: the proxy in front of it answered {status}")
        text = body.decode(errors="replace") if content_type.startswith("text/plain") else ""
        document = {"detail": one_line(text.rpartition("\n\n")[2], 300)}
    detail = document.get("detail") or document.get("title") or f"provd answered {status}"
    detail = capitalized(detail, hostnames)
    if "checks" in document:
        return (Outdated if document.get("outdated") else Blocked)(detail, document["checks"])
    if status == 401:
        return NotAccepted("The login is invalid or has expired. Run `provd login URL`, or set PROVD_TOKEN")
    if status in INVALID:
        return WrongUse(detail, document.get("errors", ()), document.get("field"))
    if "field" in document:
        return Unanswered(detail, document["field"], capitalized(document.get("cause", detail), hostnames))
    return TooSoon(detail) if status == 429 else Failed(detail)


def _target(path: str, query: dict[str, object]) -> str:
    """Return `path` with the query parameters appended. Those that are None are left out."""
    given = urlencode({key: value for key, value in query.items() if value is not None})
    return f"{path}{'&' if '?' in path else '?'}{given}" if given else path
