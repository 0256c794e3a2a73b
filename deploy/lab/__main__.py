"""`python -m deploy.lab`: a simulated homelab on one computer. See `homelab`."""

import argparse
import os
import signal
import sys
import time
from functools import partial
from pathlib import Path

import trio
from attrs import evolve

from deploy.lab import homelab
from deploy.lab.cluster.cluster import Cluster
from deploy.lab.cluster.program_server import program_server, share_address
from deploy.lab.demo import guests, once, owner, phone, requirements, tour
from deploy.lab.demo.steps import MORTAL
from deploy.lab.machines import ALL_NODES, NEW, UNKNOWN
from deploy.lab.new_installation import as_new_installation
from deploy.lab.progress import CannotStart

ROUTER = "127.77.0.254"


def main() -> int:
    """Exits with 1 if the demo cannot work, and with 2 if the directory is missing or already has a lab."""
    parser = argparse.ArgumentParser(prog="python -m deploy.lab", description=__doc__)
    commands = parser.add_subparsers(dest="command", required=True)
    check = commands.add_parser("check", help="check that a lab can run in a directory")
    check.add_argument("directory", type=Path)
    check.add_argument("--port", type=int, required=True, help="port of provd, if the lab is new")
    prepare = commands.add_parser("prepare", help="create a lab and a configuration for provd")
    prepare.add_argument("directory", type=Path)
    prepare.add_argument("--port", type=int, required=True, help="port of provd on 127.0.0.1")
    prepare.add_argument(
        "--bare", action="store_true", help="no cluster, and unknown machines without a system"
    )
    prepare.add_argument("--connect", action="store_true", help="provd knows neither cluster nor machines")
    run = commands.add_parser("run", help="run a lab until interrupted")
    run.add_argument("directory", type=Path)
    run.add_argument("--pace", type=float, default=1.2, help="duration of each simulated step in seconds")
    run.add_argument("--poll-seconds", type=float, default=1.0, help="seconds between two requests to provd")
    run.add_argument("--tour", action="store_true", help="tell the bar of the demo what comes next")
    ready = commands.add_parser("ready", help="set provd up, and wait until the tour can begin")
    ready.add_argument("directory", type=Path)
    ready.add_argument("--dead", action="store_true", help=f"the disk of {MORTAL} dies; needs `run --tour`")
    ready.add_argument("--resumed", action="store_true", help="the lab has run before, so a node may be off")
    install = commands.add_parser("install", help="install one machine of a new lab, and show its states")
    install.add_argument("directory", type=Path)
    arguments = parser.parse_args()
    share_address(arguments.directory)
    try:
        if arguments.command == "check":
            requirements.check_ports(arguments.directory, arguments.port)
            trio.run(requirements.check_ssh, arguments.directory.resolve())
        elif arguments.command == "prepare":
            specs = NEW if arguments.bare else UNKNOWN if arguments.connect else ALL_NODES
            made = homelab.prepare(
                arguments.directory,
                port=arguments.port,
                nodes=0,
                specs=tuple(evolve(spec, router=ROUTER, has_updates=not arguments.bare) for spec in specs),
                trusted=not arguments.connect,
                own_images=True,
                cluster_name="homelab",
            )
            if not arguments.bare:
                homelab.add_life(Cluster.open(made.cluster_dir))
                guests.add(Cluster.open(made.cluster_dir))
            if arguments.connect or arguments.bare:
                as_new_installation(made)
            else:
                owner.configure(made)
            print(f"created the lab; configuration for provd: {made.configuration}")
        elif arguments.command == "ready":
            trio.run(_ready, homelab.Lab.open(arguments.directory), arguments.dead, arguments.resumed)
        elif arguments.command == "install":
            trio.run(_install, homelab.Lab.open(arguments.directory))
        else:
            made = homelab.Lab.open(arguments.directory)
            program_server()
            trio.run(_run, made, arguments.pace, arguments.poll_seconds, arguments.tour)
    except CannotStart as error:
        print(f"\n{error}", file=sys.stderr)
        return 1
    except (FileExistsError, FileNotFoundError) as error:
        print(error, file=sys.stderr)
        return 2
    return 0


async def _ready(made: homelab.Lab, dead: bool, is_resumed: bool) -> None:
    async with made.client(os.environ.get("PROVD_API_TOKEN")) as client:
        client.timeout = None  # Each stage has a time limit.
        await owner.settle_in(made, client, dead=dead, is_resumed=is_resumed)


async def _install(made: homelab.Lab) -> None:
    async with made.client(os.environ.get("PROVD_API_TOKEN")) as client:
        await owner.wait_for_lab(made, client, is_resumed=False)
        await once.install(client, made.specs[0].mac)


async def _run(made: homelab.Lab, pace: float, poll_seconds: float, has_tour: bool) -> None:
    """Run until SIGINT or SIGTERM, then stop all machines and their processes."""
    with trio.open_signal_receiver(signal.SIGINT, signal.SIGTERM) as signals:
        token = os.environ.get("PROVD_API_TOKEN")
        async with made.client(token) as client, trio.open_nursery() as nursery:
            run = partial(homelab.run, made, token=token, pace=pace, poll_seconds=poll_seconds, say=_say)
            machines = await nursery.start(run)
            if has_tour:
                nursery.start_soon(tour.guide, made, client, machines)
            nursery.start_soon(phone.listen, made.ports.phone, _say)
            _say(f"the lab is running; waiting for provd at {made.public_url}")
            async for number in signals:
                nursery.cancel_scope.cancel(reason=signal.Signals(number).name)
                break
    _say("the lab is stopped")


def _say(line: str) -> None:
    print(f"{time.strftime('%H:%M:%S')}  {line}", flush=True)


if __name__ == "__main__":
    sys.exit(main())
