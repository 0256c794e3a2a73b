"""What a new installation still lacks on the way to its first new node, in order."""

from collections.abc import Mapping, Sequence
from enum import StrEnum
from typing import TypedDict

from attrs import frozen
from quart import Blueprint

from provd.baremetal.images.jobs import JobKind
from provd.domain.hosts import Host
from provd.domain.lifecycle import State
from provd.domain.operations import Kind
from provd.provisioning.hosts.server_type import default_server_type
from provd.store import hosts, images, operations
from provd.store.admin import first_steps as guide
from provd.store.admin.first_steps import Guide
from provd.store.baremetal import inspections
from provd.store.database import Db
from provd.web.daemon_parts import Parts
from provd.web.http.endpoints import endpoint

LOOK_BACK = 50
"""Operations. Whoever has started so many inspections needs no guide."""


class FirstStep(StrEnum):
    NETWORK = "network"
    CLUSTER = "cluster"
    ROOT_PASSWORD = "root_password"  # noqa: S105  # a name
    IMAGE = "image"
    MACHINE = "machine"
    SELFTEST = "selftest"


STEPS: Mapping[FirstStep, tuple[str, str]] = {
    FirstStep.NETWORK: ("Confirm the network", "provd settings confirm-network"),
    FirstStep.CLUSTER: ("Connect your cluster, or create one", "provd cluster connect ADDRESS"),
    FirstStep.ROOT_PASSWORD: ("Set the root password of new hosts", "provd settings root-password"),
    FirstStep.IMAGE: ("Download the installer", "provd image download"),
    FirstStep.MACHINE: ("Boot the new machine from the network", "provd machine discovered"),
    FirstStep.SELFTEST: ("Test the installation (optional)", "provd selftest"),
}
OPTIONAL = (FirstStep.CLUSTER, FirstStep.SELFTEST)

IMPORT = ("Import the nodes of your cluster", "provd cluster import")
"""In place of the connection, if provd has access to a cluster."""
CONNECT = ("Connect your cluster", "provd cluster connect")
"""If the configuration names it."""

CHECKS: Mapping[FirstStep, str] = {
    FirstStep.NETWORK: "Network",
    FirstStep.ROOT_PASSWORD: "Root password",
    FirstStep.IMAGE: "Image",
    FirstStep.MACHINE: "Machines",
}
"""The checks of the readiness that only repeat an open step."""


class FirstStepView(TypedDict):
    step: FirstStep
    title: str
    command: str
    done: bool


class FirstStepsView(TypedDict):
    complete: bool
    """provd can be used without a cluster and without a test, so these steps do not count."""
    guide: Guide
    postponed: bool
    """The operator has put off steps that each installation needs, also that of a replacement."""
    steps: Sequence[FirstStepView]
    next: FirstStepView | None
    """The step that the guide proposes. null: it has none, or it is closed."""


@frozen(kw_only=True)
class GuideChoice:
    guide: Guide
    """`without_network_boot` only asks for the cluster. That is enough for updates and saved settings."""


def blueprint(parts: Parts) -> Blueprint:
    routes = Blueprint("first_steps", __name__)

    @routes.get("/api/first-steps")
    @endpoint
    async def show_first_steps() -> FirstStepsView:
        """Show what a new installation still needs, in order."""
        return first_steps_view(parts)

    @routes.put("/api/first-steps")
    @endpoint
    async def choose_first_steps(body: GuideChoice) -> FirstStepsView:
        """Skip network boot, close the guide, or open it again."""
        await parts.store.write(lambda db: guide.choose(db, body.guide))
        return first_steps_view(parts)

    return routes


def first_steps_view(parts: Parts) -> FirstStepsView:
    config, access = parts.config, parts.proxmox.access
    has_hosts = bool(parts.store.read_cached(hosts.everyone))
    done = {
        FirstStep.NETWORK: parts.admin.settings.wanted.network_confirmed,
        FirstStep.CLUSTER: has_hosts if access.exists else access.created is not None,
        FirstStep.ROOT_PASSWORD: config.credentials.root_password_hash is not None,
        FirstStep.IMAGE: bool(config.proxmox.installer_url or parts.store.read_cached(images.everything)),
        FirstStep.MACHINE: has_hosts and parts.store.read_cached(_is_in_use),
        FirstStep.SELFTEST: any(one.proven_by for one in parts.store.read_cached(images.everything)),
    }
    texts, choice = dict(STEPS), parts.store.read_cached(guide.chosen)
    if choice is Guide.WITHOUT_NETWORK_BOOT:
        texts[FirstStep.CLUSTER] = ("Connect your cluster", STEPS[FirstStep.CLUSTER][1])
    if access.exists and not has_hosts:
        texts[FirstStep.CLUSTER] = IMPORT if access.credentials.has_own_access else CONNECT
    if inspected := _inspected(parts):
        name = inspected[0].hostname
        texts[FirstStep.MACHINE] = (f"Install {name}", f"provd host install {name}")
    steps = [
        FirstStepView(step=step, title=title, command=command, done=done[step])
        for step, (title, command) in texts.items()
        if step is not FirstStep.SELFTEST or access.exists
    ]
    complete = all(is_done for step, is_done in done.items() if step not in OPTIONAL)
    shown = _shown(steps, choice, complete=complete)
    following = next(iter(_waiting(parts, shown, choice, creates=False)), None)
    can_install = all(done[step] for step in (FirstStep.NETWORK, FirstStep.ROOT_PASSWORD, FirstStep.IMAGE))
    return {
        "complete": complete,
        "guide": choice,
        "postponed": choice is not Guide.OPEN and not can_install,
        "steps": steps,
        "next": following,
    }


def _shown(steps: Sequence[FirstStepView], choice: Guide, *, complete: bool) -> Sequence[FirstStepView]:
    if complete or choice is Guide.CLOSED:
        return ()
    if choice is Guide.WITHOUT_NETWORK_BOOT:
        return [one for one in steps if one["step"] is FirstStep.CLUSTER and not one["done"]]
    return steps


def _waiting(
    parts: Parts, shown: Sequence[FirstStepView], choice: Guide, *, creates: bool
) -> Sequence[FirstStepView]:
    """Whoever registers a host without a cluster does not want to connect one."""
    creates = creates or bool(parts.store.read_cached(hosts.everyone))
    skips = choice is Guide.OPEN and creates and not parts.proxmox.access.exists
    return [one for one in shown if not one["done"] and not (skips and one["step"] is FirstStep.CLUSTER)]


def postponed_checks(parts: Parts) -> Sequence[str]:
    """The checks of the readiness that only repeat a step which the operator has put off."""
    if parts.store.read_cached(guide.chosen) is Guide.OPEN:
        return ()
    return guided_checks(parts)


def guided_checks(parts: Parts) -> Sequence[str]:
    """The checks of the readiness that only repeat an open step."""
    view = first_steps_view(parts)
    return [CHECKS[one["step"]] for one in view["steps"] if not one["done"] and one["step"] in CHECKS]


def _inspected(parts: Parts) -> Sequence[Host]:
    """Hosts that are not installed yet."""
    waiting = parts.store.read_cached(inspections.open_hosts)
    return [host for host in parts.store.read_cached(hosts.everyone) if host.id in waiting]


def _is_in_use(db: Db) -> bool:
    """Whether somebody has done more than to import members, to inspect machines and to test."""
    latest = operations.latest(db, LOOK_BACK)
    if len(latest) == LOOK_BACK or any(one.kind not in (Kind.INSPECTION, Kind.SELFTEST) for one in latest):
        return True
    return any(
        host.state is State.REGISTERED and inspections.latest(db, host.id) is None
        for host in hosts.everyone(db)
    )


def guide_context(parts: Parts, *, creates: bool) -> Mapping[str, object]:
    """For `add/add.html`. `creates`: the reader wants a new cluster."""
    view, access = first_steps_view(parts), parts.proxmox.access
    steps = _shown(view["steps"], view["guide"], complete=view["complete"])
    waiting = [one["step"] for one in _waiting(parts, steps, view["guide"], creates=creates)]
    installs = view["guide"] is Guide.OPEN
    downloads = (job for job in parts.baremetal.image_jobs.everything() if job.kind is JobKind.DOWNLOAD)
    return {
        "steps": steps,
        "installs": installs,
        "is_postponed": view["postponed"],
        "next": next(iter(waiting), None),
        "has_cluster": access.exists,
        "has_access": access.credentials.has_own_access,
        "joins": access.exists or access.created is not None,
        "network": {} if parts.config.network_confirmed else parts.admin.settings.proposed_network(),
        "download": max(downloads, key=lambda job: job.id, default=None),
        "server_type": default_server_type(parts.server_types),
        "inspected": _inspected(parts),
    }
