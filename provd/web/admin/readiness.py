"""The list of provd's own checks: whether it works (health), and can rebuild hosts (readiness).

The status, the setup guide and the doctor show parts of it. These checks are cheap, so pages can repeat them
every few seconds. For what needs the network, they read the last result, which a run of the doctor renews.
"""

from collections.abc import Callable, Mapping, Sequence
from datetime import timedelta
from typing import TypedDict

from attrs import evolve
from quart import Blueprint

from provd.admin.doctor.checks import check_loaders
from provd.admin.doctor.ports import check_interface
from provd.admin.settings import review
from provd.baremetal.images.files import IMPORT_AGAIN
from provd.baremetal.pxe.shim_authorities import describe_authorities
from provd.cluster.monitor import FINGERPRINT
from provd.config.provisioning import Unknown
from provd.domain.background_jobs import JobVerdict
from provd.domain.baremetal.boot_loaders import SHIM
from provd.domain.checks import (
    Check,
    CheckView,
    Result,
    blocked,
    check_view,
    most_urgent_first,
    not_used,
    ok,
    unknown,
    warning,
)
from provd.domain.provisioning.boot_mode import BootMode
from provd.domain.provisioning.products import Product
from provd.domain.text.wording import capitalized, duration
from provd.monitoring.health.overdue import vital_check
from provd.parts import Parts
from provd.status.own_checks import clock, damaged_config_backups, database, disk, sealing_key
from provd.store import hosts, images, inventory_outbox
from provd.store.database import now
from provd.system.installation import log_command
from provd.web.admin.running import reload_blocker
from provd.web.http.endpoints import endpoint

PAGES: Mapping[str, str] = {
    "Network": "/doctor",
    "Public URL": "/doctor",
    "iPXE": "/doctor",
    "Secure Boot": "/images",
    "Image": "/images",
    "Cluster": "/cluster",
    "Recovery": "/recovery#provd",
    "Notifications": "/doctor",
    "Settings": "/settings",
    "Root password": "/settings#root-password",
    "Server types": "/settings#server-types",
}
"""The page with more about each check, by the check's name."""

FAILURES_SHOWN = timedelta(hours=1)
"""How long the failure of a background task is reported."""


class ReadinessCheckView(CheckView):
    href: str
    """The page with more about it."""
    used: bool
    """false: it is about a feature that is off."""


class ReadinessView(TypedDict):
    ready: bool
    message: str
    checks: Sequence[ReadinessCheckView]


def blueprint(parts: Parts) -> Blueprint:
    """Return the route `/api/readiness`, which shows what provd needs before it can rebuild hosts."""
    routes = Blueprint("readiness", __name__)

    @routes.get("/api/readiness")
    @endpoint
    async def show_readiness() -> ReadinessView:
        """Show what provd still needs before it can rebuild hosts."""
        return readiness_view(parts)

    return routes


def run_checks(parts: Parts) -> Sequence[Check]:
    """Run all readiness checks, and return the results of those that apply."""
    return [found for check in CHECKS if (found := check(parts)) is not None]


def readiness_view(parts: Parts) -> ReadinessView:
    """Run all readiness checks, and return them as JSON with a summary. provd is ready if all are OK."""
    checks = run_checks(parts)
    missing = most_urgent_first(check for check in checks if check.result is not Result.OK)
    names = ", ".join(check.name for check in missing)
    return {
        "ready": not missing,
        "message": f"Not ready: {names}" if missing else "All systems ready",
        "checks": [readiness_check_view(check) for check in checks],
    }


def readiness_check_view(check: Check) -> ReadinessCheckView:
    """Return a check as JSON, with the page that explains it and whether its feature is in use."""
    return {**check_view(check), "href": check.href or PAGES.get(check.name, ""), "used": check.is_used}


def network(parts: Parts) -> Check:
    """Check the PXE interface if the network is confirmed.

    Else say that this is missing or not applied yet.
    """
    if parts.config.network_confirmed:
        return interface(parts)
    if parts.admin.settings.wanted.network_confirmed:
        return warning("Network", f"It is confirmed, and waits for {reload_blocker(parts) or 'its start'}.")
    return review.unconfirmed_network()


def interface(parts: Parts) -> Check:
    """Check that the PXE interface is up with an address in its subnet, and that PXE boot is being served."""
    return check_interface(parts.config.pxe, parts.baremetal.boot.trouble)


def ports(parts: Parts) -> Check:
    """Return an OK check that lists provd's open ports. `interface` reports why those of PXE boot are not."""
    server = parts.config.server
    served = [f"HTTP on {server.listen}", f"images on {server.image_listen}"]
    if parts.config.https.listen:
        served.append(f"HTTPS on {parts.config.https.listen}")
    if parts.config.pxe.enabled and not parts.baremetal.boot.trouble:
        served += ["DHCP on 67 and 4011", "TFTP on 69"]
    return ok("Ports", f"Open: {', '.join(served)}.")


def loaders(parts: Parts) -> Check:
    """Check the iPXE boot loaders that provd has read at its start."""
    return check_loaders(parts.config.pxe, parts.baremetal.boot.loaders)


def secure_boot(parts: Parts) -> Check:
    """Return an OK check that says whether hosts can PXE boot with Secure Boot enabled.

    It is never a warning, because many machines have it disabled.
    """
    if not parts.config.pxe.enabled:
        return not_used("Secure Boot", "pxe.enabled is false.")
    if parts.baremetal.boot.loaders.has_shim:
        slow = parts.baremetal.installer_access.live_system.problem
        signers = parts.baremetal.boot.loaders.by_name[SHIM].authorities
        verdict = "Can stay enabled" if signers else "Must be disabled on hosts without your own keys"
        source = parts.baremetal.boot.shim_source
        sentence = f"{verdict}: shim and GRUB are from {source}. {describe_authorities(signers)}"
        return ok("Secure Boot", f"{sentence} GRUB loads the installer slowly: {slow}." if slow else sentence)
    return ok(
        "Secure Boot",
        f"Must be disabled on hosts: {parts.baremetal.boot.shim_problem}. To keep it enabled, use an image "
        "of Proxmox VE 9 or later, or see Secure Boot in `provd manual troubleshooting`.",
    )


def image(parts: Parts) -> Check:
    """Check that the product of every server type has an intact default installer image.

    Another damaged image is a warning. No image is needed if hosts download the installer from
    `proxmox.installer_url`.
    """
    if elsewhere := parts.config.proxmox.installer_url:
        return ok("Image", f"Hosts download the installer from {elsewhere}.")
    products = {kind.product for kind in parts.server_types.current.values()} or {Product.PVE}
    known = parts.store.read(images.everything)
    defaults = {image.product: image for image in known if image.is_default}
    if missing := ", ".join(sorted(product.label for product in products - defaults.keys())):
        advice = "Download an ISO on the page Images, or with `provd image download`."
        return evolve(blocked("Image", f"No image of {missing} yet.", advice=advice), is_setup_step=not known)
    files = parts.baremetal.image_jobs.library.files
    if problems := [problem for product in sorted(products) if (problem := files.problem(defaults[product]))]:
        return blocked("Image", " ".join(problems), advice=IMPORT_AGAIN)
    if problems := [problem for image in known if (problem := files.problem(image))]:
        return warning("Image", " ".join(problems), advice=IMPORT_AGAIN)
    access = parts.baremetal.installer_access
    lacking = [image for image in defaults.values() if access.boot_mode(image) is BootMode.RELAY]
    if lacking and parts.store.read(access.find_live_image) is None:
        advice = "Import another ISO, or see “Without an inspection” in `provd manual add-machine`."
        return warning("Image", files.live_system_warning(lacking[0].name), advice=advice)
    return ok("Image", f"Rebuilds install {', '.join(sorted(image.name for image in defaults.values()))}.")


def server_types(parts: Parts) -> Check:
    """Check that the file of server types has no error, and that at least one type is defined."""
    path = parts.config.paths.server_types
    if parts.server_types.problem:
        return blocked("Server types", f"{path} has an error.", advice="See the top of this page.")
    if not parts.server_types.current:
        return blocked(
            "Server types", "None defined yet.", advice=f"Add one on the page Settings, or to {path}."
        )
    return ok("Server types", f"{', '.join(sorted(parts.server_types.current))}.")


def cluster(parts: Parts) -> Check:
    """Report the worst finding of the last cluster check, or else the cluster's size and quorum.

    It contacts no node. The result is unknown if provd has credentials but has not checked the cluster yet.
    """
    node = parts.proxmox.access.section.existing_node
    if node is None:
        return not_used("Cluster", "proxmox.existing_node is not set.")
    last = parts.monitoring.cluster_monitor.last
    if last is not None and last.worst is not None:
        return evolve(last.worst, name="Cluster")
    if parts.proxmox.access.credentials.token is None and parts.proxmox.passwords.configured is None:
        for check in last.checks if last is not None else ():
            if check.name == FINGERPRINT and check.result is not Result.OK:
                return evolve(check, name="Cluster")
        return ok("Cluster", f"provd checks {node} before each rebuild. Connect the cluster to monitor it.")
    seen = last.survey.cluster if last is not None and last.survey is not None else None
    if seen is None:
        return unknown("Cluster", f"{node} has not been checked yet.", advice="Check it on the page Cluster.")
    if seen.is_standalone:
        return ok("Cluster", f"{seen.nodes[0].name} is a standalone node.")
    quorum = "quorate" if seen.quorate else "no quorum"  # An operation can have taken a node away.
    return ok("Cluster", f"{seen.name}: {len(seen.nodes)} nodes, {quorum}.")


def inventory(parts: Parts) -> Check:
    """Check the external inventory: blocked if sending a host that is still queued for it has failed."""
    url = parts.config.infrastructure.base_url
    if not url:
        return not_used("Inventory", "infrastructure.base_url is not set.")
    troubles = [entry for entry in parts.store.read(inventory_outbox.everything) if entry.last_error]
    if troubles:
        return blocked("Inventory", f"{url}: {troubles[0].last_error}", advice="provd retries.")
    return ok("Inventory", f"provd registers ready hosts at {url}.")


def notifications(parts: Parts) -> Check:
    """Check the notification targets: a warning if the delivery to one of them fails."""
    if not parts.monitoring.notifier.targets:
        return not_used("Notifications", "notify is not set.")
    failing = [delivery for delivery in parts.monitoring.notifier.progress().values() if delivery.error]
    if failing:
        sentence = f"{failing[0].target} cannot be notified: {failing[0].error}."
        return warning("Notifications", sentence, advice="provd retries. Send a test on the page Doctor.")
    return ok("Notifications", f"provd notifies {', '.join(parts.monitoring.notifier.targets)}.")


def credentials(parts: Parts) -> Check:
    """Return an OK check that lists provd's credentials for the cluster: root password, token, SSH key."""
    if not parts.proxmox.access.exists:
        return not_used("Credentials", "there is no cluster.")
    known = [
        name
        for name, is_set in (
            ("the root password", parts.proxmox.passwords.configured is not None),
            ("an API token", parts.proxmox.access.credentials.token is not None),
            ("an SSH key", parts.proxmox.access.credentials.key is not None),
        )
        if is_set
    ]
    if not known:
        return ok(
            "Credentials",
            "None for the cluster: provd asks for its root password at each rebuild. Updates and "
            "replacements need `provd cluster connect`.",
        )
    return ok("Credentials", f"For the cluster: {', '.join(known)}.")


def root_password(parts: Parts) -> Check:
    """Check that a root password for new hosts is set."""
    return review.root_password(parts.config.credentials.root_password_hash is not None)


def example_values(parts: Parts) -> Check:
    """Warn about values in the YAML files that provd ignores because they are still those of the example."""
    return review.example_values(parts.config, parts.server_types)


def machines(parts: Parts) -> Check:
    """Check that at least one host is registered. Otherwise warn, and say how many are discovered."""
    if known := parts.store.read(hosts.hostnames):
        return ok("Machines", f"{len(known)} registered.")
    if discovered := [seen for seen in parts.store.read(hosts.sightings) if not seen.ignored]:
        sentence = f"{len(discovered)} discovered, none registered."
        advice = "Register one."
    elif parts.config.pxe.unknown is Unknown.IGNORE:
        sentence = "None registered, and none discovered because of pxe.unknown: ignore."
        advice = "Register one by its MAC address."
    else:
        sentence = "None discovered yet."
        advice = "Boot one from the network, or register it by its MAC address."
    return Check("Machines", Result.WARNING, sentence, advice=advice, is_setup_step=True)


def public_url(parts: Parts) -> Check:
    """Return the result of the last background check of provd's public URL."""
    return evolve(parts.admin.background_checks.public_url, name="Public URL")


def background_tasks(parts: Parts) -> Check | None:
    """Return a warning that lists the background tasks that have failed in the last hour, or None."""
    failures = [
        f"{capitalized(what)} failed {duration(max(0, (now() - at).total_seconds()))} ago: {reason}."
        for what, (at, reason) in parts.app_state.failed_tasks.items()
        if now() - at < FAILURES_SHOWN
    ]
    if not failures:
        return None
    advice = f"provd keeps running and tries again. Read the traceback: `{log_command()}`."
    return warning("Background tasks", " ".join(failures), advice=advice)


def vital_jobs(parts: Parts) -> Check | None:
    """Return a blocked check for the first vital background job that is overdue, or None.

    It does not use the alerts, because a failure of the alerting can be the cause.
    """
    background_jobs = parts.app_state.background_jobs
    for job in (
        scheduled.job for scheduled in background_jobs.scheduled_jobs.values() if scheduled.job.is_vital
    ):
        for status in background_jobs.statuses_of(job):
            if status.verdict is JobVerdict.OVERDUE:
                return vital_check(status)
    return None


def stored_settings(parts: Parts) -> Check | None:
    """Return a warning that lists the stored settings that provd ignores as invalid, or None."""
    if not (invalid := parts.admin.settings.invalid):
        return None
    return warning(
        "Settings",
        " ".join(f"provd ignores the stored {key}: {reason}." for key, reason in invalid.items()),
        advice=f"Save a valid value, or run `provd settings unset {' '.join(invalid)}`.",
    )


def authority(parts: Parts) -> Check | None:
    """Return the check of provd's own backups if this provd is locked out or outdated, else None.

    Such a provd starts no operation.
    """
    return parts.admin.self_backup.check() if parts.app_state.authority.refusal else None


HEALTH: tuple[Callable[[Parts], Check | None], ...] = (
    database,
    disk,
    clock,
    interface,
    public_url,
    background_tasks,
    vital_jobs,
)
"""The checks of whether provd itself works. They are OK in a new installation."""

CHECKS: tuple[Callable[[Parts], Check | None], ...] = (
    *(network if check is interface else check for check in HEALTH),
    authority,
    ports,
    loaders,
    secure_boot,
    image,
    server_types,
    cluster,
    inventory,
    notifications,
    credentials,
    root_password,
    example_values,
    stored_settings,
    sealing_key,
    damaged_config_backups,
    machines,
)
"""All readiness checks, which include the health checks."""


def doctor_checks(parts: Parts) -> Sequence[Check]:
    """Run the readiness checks that the doctor shows beside its own probes."""
    return [check(parts) for check in (network, loaders, image, disk, clock, public_url, cluster, inventory)]
