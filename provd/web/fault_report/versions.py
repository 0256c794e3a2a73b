"""The versions in a fault report: of provd, its loaders and images, and the cluster's nodes."""

import platform
from collections.abc import Iterator
from contextlib import suppress
from importlib import metadata

from provd import __version__
from provd.baremetal.pxe.ipxe.loaders import load_loaders
from provd.config.provisioning import Config
from provd.domain.cluster.cluster import Survey
from provd.domain.updates.packages import Updates
from provd.store import hosts, images
from provd.store.cluster import node_machines
from provd.store.database import Db, migrations, schema_version
from provd.store.read_only import SQLITE_VERSION
from provd.store.updates import pending
from provd.web.fault_report.document import fields
from provd.web.json_views import rfc3339

LIBRARIES = ("trio", "hypercorn", "quart", "httpx", "paramiko", "cryptography", "scapy", "tftpy", "apprise")


def programs() -> Iterator[str]:
    """Yield report lines with the versions of provd, Python, the OS, the kernel, SQLite and the libraries."""
    yield from fields({"provd": __version__, "Python": platform.python_version()})
    with suppress(OSError):
        yield f"OS: {platform.freedesktop_os_release()['PRETTY_NAME']}"
    yield f"Kernel: {platform.system()} {platform.release()} {platform.machine()}"
    yield f"SQLite: {SQLITE_VERSION}"
    for name in LIBRARIES:
        try:
            yield f"{name}: {metadata.version(name)}"
        except metadata.PackageNotFoundError:
            yield f"{name}: not installed"


def schema(db: Db) -> Iterator[str]:
    """Yield a report line with the database's schema version, and the one that this provd uses."""
    yield f"Schema: {schema_version(db)}. This provd uses {len(migrations())}"


def loaders(config: Config) -> Iterator[str]:
    """Yield a report line for each boot loader: its version, whether it is signed, where it is default."""
    if not config.pxe.enabled:
        yield "Not used: pxe.enabled is false."
        return
    loaded = load_loaders(config.pxe.loader_dir, config.pxe.loaders)
    for name, loader in sorted(loaded.by_name.items()):
        notes = [
            f"version {loader.version or 'unknown'}",
            *(["signed"] if loader.signed else []),
            *(f"default for {kind}" for kind, usual in loaded.usual.items() if usual.name == name),
        ]
        yield f"{name}: {', '.join(notes)}"


def installer_images(db: Db) -> Iterator[str]:
    """Yield a report line for each installer image: product, release, whether it is default, and SHA-256."""
    for image in images.everything(db):
        default = ", default" if image.is_default else ""
        yield f"{image.name}: {image.product} {image.release}{default}, SHA-256 {image.sha256}"


def cluster_nodes(db: Db, survey: Survey | None) -> Iterator[str]:
    """Yield a report line for each cluster node with its release, image and kernel, as far as known.

    `survey` is the last check of the cluster. The database has only the image and the kernel.
    """
    nodes = survey.cluster.nodes if survey is not None and survey.cluster is not None else ()
    by_name = {host.hostname: host for host in hosts.everyone(db)}
    installed = images.installed(db)
    for name in sorted(
        {*(node.name for node in nodes), *(machine.name for machine in node_machines.current(db))}
    ):
        known = []
        if survey is not None and (release := survey.releases.get(name)):
            known.append(f"Proxmox VE {release} at {rfc3339(survey.at)}")
        if (host := by_name.get(name.lower())) is not None:
            if host.id in installed:
                known.append(f"installed from {installed[host.id].name}")
            last = pending.report_of(db, host.id)
            if last is not None and isinstance(last.updates, Updates) and last.updates.kernel:
                known.append(f"kernel {last.updates.kernel} at {rfc3339(last.at)}")
        yield f"{name}: {', '.join(known) or 'version unknown'}"
