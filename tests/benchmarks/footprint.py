"""Measures CPU time and memory of an idle provd: `python tests/benchmarks/footprint.py`, as root.

provd runs in a network namespace with network boot and a simulated cluster. Its peer is the least that could
do the job: dnsmasq, and a Quart-Trio application with one page. They take turns. Each number is the minimum.

- *start*: CPU time until the process is ready
- *memory*: resident memory, as in `ps`, after the page was opened once and the first check of the cluster
- *idle*: CPU time per minute from then on
"""

import argparse
import secrets
import sys
import tempfile
import time
from collections.abc import Sequence
from pathlib import Path

import httpx
import psutil
import trio
import yaml
from attrs import astuple, frozen

ROOT = Path(__file__).parents[2]
sys.path[:0] = [str(ROOT), str(ROOT / "tests")]
from deploy.lab.homelab import Lab, prepare  # noqa: E402
from support.namespaces import (  # noqa: E402
    bridge,
    namespaces,
    obstacle,
)
from support.notifying import started  # noqa: E402

ADDRESS = "10.77.1.2"
SUBNET = "10.77.1.0/24"
PORT = 8080
PEER_PORT = 8090
TOKEN = f"provd_{secrets.token_urlsafe(32)}"
TIMEOUT = 60.0
PEER = f"""
import os, socket, trio
from hypercorn.config import Config
from hypercorn.trio import serve
from quart import render_template_string
from quart_trio import QuartTrio

app = QuartTrio("peer")

@app.get("/")
async def page():
    return await render_template_string("<title>{{{{ title }}}}</title>", title="peer")

async def main():
    async with trio.open_nursery() as nursery:
        await nursery.start(serve, app, Config.from_mapping(bind=["{ADDRESS}:{PEER_PORT}"]))
        with socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM) as manager:
            manager.sendto(b"READY=1", os.environ["NOTIFY_SOCKET"])

trio.run(main)
"""


@frozen(kw_only=True)
class Footprint:
    start: float
    """Seconds."""
    memory: float
    """MiB."""
    idle: float
    """Seconds per minute."""


def cpu_seconds(processes: Sequence[psutil.Process]) -> float:
    """In nanoseconds' precision, by the clock of clock_getcpuclockid(3), which Python does not offer."""
    return sum(time.clock_gettime(~process.pid << 3 | 2) for process in processes)


def memory(processes: Sequence[psutil.Process]) -> float:
    return sum(process.memory_info().rss for process in processes) / (1 << 20)


async def idle(processes: Sequence[psutil.Process], start: float, seconds: float) -> Footprint:
    before = cpu_seconds(processes)
    await trio.sleep(seconds)
    used = cpu_seconds(processes) - before
    return Footprint(start=start, memory=memory(processes), idle=used * 60 / seconds)


async def measure_provd(lab: Lab, seconds: float) -> Footprint:
    command = [sys.executable, "-m", "provd", "serve", "--config", str(lab.configuration)]
    environ = {"PROVD_API_TOKEN": TOKEN, "PYTHONPATH": str(ROOT)}
    async with started(command, lab.directory, environ) as pid:
        process = psutil.Process(pid)
        start = cpu_seconds([process])
        async with lab.client(TOKEN) as client:
            with trio.fail_after(TIMEOUT):
                while (await client.get("/api/cluster")).json()["asked_at"] is None:
                    await trio.sleep(0.1)
            (await client.get("/")).raise_for_status()
        return await idle([process], start, seconds)


async def measure_peer(directory: Path, seconds: float) -> Footprint:
    dnsmasq = await trio.lowlevel.open_process([
        "dnsmasq", "--keep-in-foreground", "--conf-file=/dev/null", "--user=root", "--port=0", "--pid-file=",
        "--interface=lan", "--bind-interfaces", f"--dhcp-range={SUBNET.partition('/')[0]},proxy",
        f"--dhcp-leasefile={directory}/leases", f"--log-facility={directory}/dnsmasq.log",
        "--pxe-service=X86-64_EFI,provd,snponly.efi", "--enable-tftp", "--tftp-root=/usr/lib/ipxe",
    ])  # fmt: skip
    try:
        async with started([sys.executable, "-c", PEER], directory, {}) as pid:
            processes = [psutil.Process(pid), psutil.Process(dnsmasq.pid)]
            start = cpu_seconds(processes)
            async with httpx.AsyncClient(trust_env=False) as client:
                (await client.get(f"http://{ADDRESS}:{PEER_PORT}/")).raise_for_status()
            return await idle(processes, start, seconds)
    finally:
        dnsmasq.terminate()
        with trio.CancelScope(shield=True):
            await dnsmasq.wait()


def make_lab(directory: Path) -> Lab:
    """With network boot on the interface `lan`."""
    lab = prepare(directory, port=PORT)
    document = yaml.safe_load(lab.configuration.read_text())
    document["pxe"] = {"enabled": True, "interface": "lan", "subnet": SUBNET}
    document["server"] |= {"public_url": f"http://{ADDRESS}:{PORT}", "listen": f"0.0.0.0:{PORT}"}
    lab.configuration.write_text(yaml.safe_dump(document))
    return lab


async def measure(rounds: int, seconds: float) -> None:
    found: dict[str, list[Footprint]] = {"provd": [], "peer": []}
    with tempfile.TemporaryDirectory() as made:
        lab = make_lab(Path(made) / "lab")
        async with trio.open_nursery() as nursery:
            for node in lab.nodes(lambda _: None):
                await nursery.start(node.run_until_off)
            for _ in range(rounds):
                found["provd"].append(await measure_provd(lab, seconds))
                found["peer"].append(await measure_peer(Path(made), seconds))
            nursery.cancel_scope.cancel()
    rows = {
        name: [min(column) for column in zip(*map(astuple, all_), strict=True)]
        for name, all_ in found.items()
    }
    print("          start s   memory MiB   idle s/min")
    for name, row in rows.items():
        print(f"{name:7}", *(f"{value:10.2f}" for value in row), sep="  ")
    pairs = list(zip(*rows.values(), strict=True))[:2]  # the idle peer does nothing
    print(f"{'ratio':7}", *(f"{ours / theirs:10.2f}" for ours, theirs in pairs), sep="  ")


def main() -> None:
    parser = argparse.ArgumentParser(description=(__doc__ or "").splitlines()[0])
    parser.add_argument("--rounds", type=int, default=3)
    parser.add_argument("--seconds", type=float, default=10, help="to watch each idle process; default 10")
    options = parser.parse_args()
    if why := obstacle():
        sys.exit(why)
    with namespaces("footprint") as (namespace,):
        bridge(namespace, "lan", f"{ADDRESS}/24")
        with namespace.entered():  # Trio's threads and all processes start inside too
            trio.run(measure, options.rounds, options.seconds)


if __name__ == "__main__":
    main()
