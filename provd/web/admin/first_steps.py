"""The setup guide: what a new installation of provd still needs before its first new node, in order."""

from collections.abc import Mapping, Sequence
from enum import StrEnum
from typing import TypedDict

from attrs import frozen
from quart import Blueprint

from provd.baremetal.images.jobs import JobKind
from provd.domain.checks import Check
from provd.domain.hosts import Host
from provd.domain.lifecycle import State
from provd.domain.operations import Kind
from provd.parts import Parts
from provd.provisioning.hosts.server_type import default_server_type
from provd.store import hosts, images, operations
from provd.store.admin import first_steps as guide
from provd.store.admin.first_steps import Guide
from provd.store.baremetal import inspections
from provd.store.database import Db
from provd.web.admin import readiness
from provd.web.http.endpoints import endpoint

RECENT_OPERATIONS = 50
"""The number of recent operations that are examined. Whoever has started so many needs no guide."""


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
"""The title and the command of each setup step."""
OPTIONAL = (FirstStep.CLUSTER, FirstStep.SELFTEST)

IMPORT = ("Import the nodes of your cluster", "provd cluster import")
"""The texts of the cluster step if provd has access to a cluster, but no hosts."""
CONNECT = ("Connect your cluster", "provd cluster connect")
"""The texts of the cluster step if the configuration names a cluster, but provd has no access or hosts."""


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
    """`without_network_boot` only asks for the cluster. That is enough for updates and configuration backups.
    """


def blueprint(parts: Parts) -> Blueprint:
    """Return the API routes that show the setup guide and change its mode."""
    routes = Blueprint("first_steps", __name__)

    @routes.get("/api/first-steps")
    @endpoint
    async def show_first_steps() -> FirstStepsView:
        """Show what a new installation still needs, in order."""
        return first_steps_view(parts)

    @routes.put("/api/first-steps")
    @endpoint
    async def choose_first_steps(body: GuideChoice) -> FirstStepsView:
        """Skip PXE boot, close the guide, or open it again."""
        await parts.store.write(lambda db: guide.choose(db, body.guide))
        return first_steps_view(parts)

    return routes


def first_steps_view(parts: Parts) -> FirstStepsView:
    """Return the state of the setup guide as JSON: its steps, which are done, and the next one."""
    access = parts.proxmox.access
    has_hosts = bool(parts.store.read_cached(hosts.everyone))
    done = {
        FirstStep.NETWORK: not readiness.network(parts).is_setup_step,
        FirstStep.CLUSTER: has_hosts if access.exists else access.created is not None,
        FirstStep.ROOT_PASSWORD: not readiness.root_password(parts).is_setup_step,
        FirstStep.IMAGE: not readiness.image(parts).is_setup_step,
        FirstStep.MACHINE: has_hosts and parts.store.read_cached(_is_in_use),
        FirstStep.SELFTEST: any(image.proven_by for image in parts.store.read_cached(images.everything)),
    }
    texts = dict(STEPS)
    choice = parts.store.read_cached(guide.chosen)
    if choice is Guide.WITHOUT_NETWORK_BOOT:
        texts[FirstStep.CLUSTER] = ("Connect your cluster", STEPS[FirstStep.CLUSTER][1])
    if access.exists and not has_hosts:
        texts[FirstStep.CLUSTER] = IMPORT if access.credentials.has_own_access else CONNECT
    if inspected := _inspected_hosts(parts):
        name = inspected[0].hostname
        texts[FirstStep.MACHINE] = (f"Install {name}", f"provd host install {name}")
    steps = [
        FirstStepView(step=step, title=title, command=command, done=done[step])
        for step, (title, command) in texts.items()
        if step is not FirstStep.SELFTEST or access.exists
    ]
    complete = all(is_done for step, is_done in done.items() if step not in OPTIONAL)
    shown = _shown_steps(steps, choice, complete=complete)
    following = next(iter(_remaining_steps(parts, shown, choice, creates=False)), None)
    can_install = all(done[step] for step in (FirstStep.NETWORK, FirstStep.ROOT_PASSWORD, FirstStep.IMAGE))
    return {
        "complete": complete,
        "guide": choice,
        "postponed": choice is not Guide.OPEN and not can_install,
        "steps": steps,
        "next": following,
    }


def _shown_steps(steps: Sequence[FirstStepView], choice: Guide, *, complete: bool) -> Sequence[FirstStepView]:
    """Return the setup steps that the guide shows: none if it is complete or closed.

    Without PXE boot it shows only the cluster step, until that is done. Otherwise it shows all.
    """
    if complete or choice is Guide.CLOSED:
        return ()
    if choice is Guide.WITHOUT_NETWORK_BOOT:
        return [step for step in steps if step["step"] is FirstStep.CLUSTER and not step["done"]]
    return steps


def _remaining_steps(
    parts: Parts, shown: Sequence[FirstStepView], choice: Guide, *, creates: bool
) -> Sequence[FirstStepView]:
    """Return the steps in `shown` that are still to do.

    The full guide skips the cluster step if there is no cluster and the user `creates` one or has registered
    a host: whoever does that does not want to connect one.
    """
    creates = creates or bool(parts.store.read_cached(hosts.everyone))
    skips = choice is Guide.OPEN and creates and not parts.proxmox.access.exists
    return [step for step in shown if not step["done"] and not (skips and step["step"] is FirstStep.CLUSTER)]


def without_postponed(parts: Parts, checks: Sequence[Check]) -> Sequence[Check]:
    """Return the checks without the setup steps that the operator has put off by leaving the full guide."""
    is_open = parts.store.read_cached(guide.chosen) is Guide.OPEN
    return [check for check in checks if is_open or not check.is_setup_step]


def _inspected_hosts(parts: Parts) -> Sequence[Host]:
    """Return the hosts that are not installed yet: their last operation is a running or passed inspection."""
    waiting = parts.store.read_cached(inspections.open_hosts)
    return [host for host in parts.store.read_cached(hosts.everyone) if host.id in waiting]


def _is_in_use(db: Db) -> bool:
    """Whether somebody has done more with provd than import nodes, inspect machines and run self-tests."""
    latest = operations.latest(db, RECENT_OPERATIONS)
    if len(latest) == RECENT_OPERATIONS or any(
        operation.kind not in (Kind.INSPECTION, Kind.SELFTEST, Kind.REHEARSAL) for operation in latest
    ):
        return True
    return any(
        host.state is State.REGISTERED and inspections.latest(db, host.id) is None
        for host in hosts.everyone(db)
    )


def guide_context(parts: Parts, *, creates: bool) -> Mapping[str, object]:
    """Return the values with which `add/add.html` shows the setup guide.

    `creates` says that the reader wants a new cluster.
    """
    view = first_steps_view(parts)
    access = parts.proxmox.access
    steps = _shown_steps(view["steps"], view["guide"], complete=view["complete"])
    waiting = [step["step"] for step in _remaining_steps(parts, steps, view["guide"], creates=creates)]
    installs = view["guide"] is Guide.OPEN
    last = parts.monitoring.cluster_monitor.last
    cluster = last.survey.cluster if last is not None and last.survey is not None else None
    downloads = (job for job in parts.baremetal.image_jobs.everything() if job.kind is JobKind.DOWNLOAD)
    return {
        "steps": steps,
        "installs": installs,
        "is_postponed": view["postponed"],
        "next": next(iter(waiting), None),
        "has_cluster": access.exists,
        "standalone_node": cluster.nodes[0].name if cluster is not None and cluster.is_standalone else "",
        "has_access": access.credentials.has_own_access,
        "joins": access.exists or access.created is not None,
        "network": {} if parts.config.network_confirmed else parts.admin.settings.proposed_network(),
        "download": max(downloads, key=lambda job: job.id, default=None),
        "server_type": default_server_type(parts.server_types),
        "inspected": _inspected_hosts(parts),
    }
