"""The real NetBox from PyPI, with a PostgreSQL and a Redis of its own. All listen only on loopback."""

import os
import shutil
import socket
import subprocess
import time
from contextlib import ExitStack, contextmanager
from pathlib import Path
from tempfile import TemporaryDirectory

import httpx
import pytest
from attrs import define

from deploy.lab.homelab import free_port

VERSION = "4.7.3"
ROOT = Path(__file__).parents[3]
IS_ROOT = os.geteuid() == 0
CACHE = Path("/var/cache/provd-tests") if IS_ROOT else Path.home() / ".cache/provd-lab"
HOME = CACHE / f"netbox-{VERSION}"
START_SECONDS = 300
V1_TOKEN = "0123456789abcdef0123456789abcdef01234567"
V2_TOKEN = f"nbt_provdtestkey.{V1_TOKEN[::-1]}"
OWNER_TOKEN = "f" * 40

CONFIGURATION = """
ALLOWED_HOSTS = ["127.0.0.1"]
DATABASES = {{"default": {{"NAME": "postgres", "USER": "netbox", "HOST": "127.0.0.1", "PORT": {postgres}}}}}
REDIS = {{
    "tasks": {{"HOST": "127.0.0.1", "PORT": {redis}, "DATABASE": 0}},
    "caching": {{"HOST": "127.0.0.1", "PORT": {redis}, "DATABASE": 1}},
}}
SECRET_KEY = "test" * 15
API_TOKEN_PEPPERS = {{1: "pepper" * 10}}
ISOLATED_DEPLOYMENT = True
CENSUS_REPORTING_ENABLED = False
"""
USERS = f"""
from core.models import ObjectType
from users.models import ObjectPermission, Token, User

Token(user=User.objects.create(username="owner", is_superuser=True), version=1, token="{OWNER_TOKEN}").save()
provd = User.objects.create(username="provd")
devices = ObjectPermission.objects.create(name="devices", actions=["view", "add", "change", "delete"])
devices.object_types.add(ObjectType.objects.get(app_label="dcim", model="device"))
devices.users.add(provd)
others = ObjectPermission.objects.create(name="sites and roles", actions=["view"])
others.object_types.set(ObjectType.objects.filter(app_label="dcim", model__in=["site", "devicerole"]))
others.users.add(provd)
Token(user=provd, version=1, token="{V1_TOKEN}").save()
Token(user=provd, version=2, key="provdtestkey", token="{V1_TOKEN[::-1]}").save()
"""
"""The user `provd` has only the permissions that the manual names."""


def find_postgres():
    """Return the directory of PostgreSQL's programs, which Debian keeps outside the PATH, or None."""
    found = [*sorted(Path("/usr/lib/postgresql").glob("*/bin/initdb"), reverse=True), shutil.which("initdb")]
    return Path(found[0]).resolve().parent if found[0] else None


def find_python():
    """Return a Python that is new enough for NetBox, or None."""
    for program in filter(None, map(shutil.which, ("python3.12", "python3.13", "python3.14", "python3.15"))):
        if subprocess.run([program, "-V"], capture_output=True, check=False).returncode == 0:
            return program
    return None


def install(python):
    """Install NetBox into the cache, unless it is there."""
    if (HOME / "installed").exists():
        return
    shutil.rmtree(HOME, ignore_errors=True)
    HOME.mkdir(parents=True)
    uv = shutil.which("uv") or ROOT / ".venv-uv/bin/uv"
    # NetBox asks for the variant of psycopg that needs a compiler.
    (HOME / "overrides.txt").write_text("psycopg[binary,pool]\n")
    subprocess.run([python, "-m", "venv", "--without-pip", HOME / "venv"], check=True)
    options = ["--quiet", "--python", HOME / "venv/bin/python", "--overrides", HOME / "overrides.txt"]
    subprocess.run([uv, "pip", "install", *options, f"netbox=={VERSION}"], check=True)
    (HOME / "installed").touch()


@contextmanager
def server(command, is_ready, **options):
    """Run a server from the moment at which it is ready until the end of the block."""
    with subprocess.Popen(command, stdin=subprocess.DEVNULL, **options) as process:
        try:
            deadline = time.monotonic() + START_SECONDS
            while not is_ready():
                assert process.poll() is None, f"{command[0]} has ended"
                assert time.monotonic() < deadline, f"{command[0]} does not start"
                time.sleep(0.2)
            yield
        finally:
            process.terminate()


def listens(port):
    with socket.socket() as probe:
        return probe.connect_ex(("127.0.0.1", port)) == 0


@define
class NetBox:
    directory: Path
    port: int
    web_server: ExitStack

    @property
    def url(self):
        return f"http://127.0.0.1:{self.port}"

    @property
    def environment(self):
        return {"PATH": os.environ["PATH"], "NETBOX_ROOT": str(self.directory)}

    def manage(self, *arguments):
        subprocess.run([HOME / "venv/bin/netbox", *arguments], env=self.environment, check=True)

    def start(self):
        command = [HOME / "venv/bin/netbox", "runserver", "--noreload", "--skip-checks"]
        self.web_server.enter_context(
            server([*command, f"127.0.0.1:{self.port}"], lambda: listens(self.port), env=self.environment)
        )
        assert self.call("GET", "/status/")["netbox-version"] == VERSION

    def stop(self):
        self.web_server.close()

    def call(self, method, path, body=None):
        """Send a request as the owner, and return the reply."""
        with httpx.Client(trust_env=False, timeout=START_SECONDS) as client:
            headers = {"Authorization": f"Token {OWNER_TOKEN}"}
            response = client.request(method, f"{self.url}/api{path}", json=body, headers=headers)
        assert response.is_success, response.text
        return response.json() if response.content else None

    def devices(self):
        return self.call("GET", "/dcim/devices/?limit=1000")["results"]


@contextmanager
def open_netbox():
    """Start an empty NetBox. The first run also installs it and creates its tables, which takes minutes."""
    programs = find_postgres()
    python = find_python()
    if None in (programs, python, shutil.which("redis-server")):
        pytest.skip("NetBox needs PostgreSQL, redis-server, and python3.12 or later in the PATH")
    install(python)
    with ExitStack() as stack:
        # PostgreSQL refuses to run as root, and no other user can enter pytest's directories.
        directory = Path(stack.enter_context(TemporaryDirectory(prefix="provd-netbox-")))
        as_user = {"cwd": directory, **({"user": "nobody"} if IS_ROOT else {})}
        if IS_ROOT:
            shutil.chown(directory, "nobody")
        data = directory / "postgres"
        postgres = str(free_port())
        redis = free_port()
        login = ["--host=127.0.0.1", f"--port={postgres}", "--username=netbox", "--dbname=postgres"]
        options = ["--username=netbox", "--auth=trust", "--encoding=UTF8", "--locale=C.UTF-8", "--no-sync"]
        subprocess.run([programs / "initdb", *options, data], check=True, **as_user)
        stack.enter_context(
            server(
                [programs / "postgres", "-D", data, "-h", "127.0.0.1", "-p", postgres, "-k", "", "-F"],
                lambda: subprocess.run([programs / "pg_isready", *login], check=False).returncode == 0,
                **as_user,
            )
        )
        command = ["redis-server", "--bind", "127.0.0.1", "--port", str(redis), "--save", ""]
        stack.enter_context(server(command, lambda: listens(redis), cwd=directory))
        (directory / "conf").mkdir()
        (directory / "conf/configuration.py").write_text(CONFIGURATION.format(postgres=postgres, redis=redis))
        netbox = NetBox(directory, free_port(), stack.enter_context(ExitStack()))
        tables = HOME / "tables.sql"
        if tables.exists():
            restore = [programs / "psql", *login, "--quiet", "--set=ON_ERROR_STOP=1", "--file", tables]
            subprocess.run(restore, check=True, stdout=subprocess.DEVNULL)
        else:
            netbox.manage("migrate", "--no-input")
            subprocess.run([programs / "pg_dump", *login, "--file", f"{tables}.new"], check=True)
            os.replace(f"{tables}.new", tables)
        netbox.manage("shell", "--no-imports", "--command", USERS)
        netbox.start()
        yield netbox
