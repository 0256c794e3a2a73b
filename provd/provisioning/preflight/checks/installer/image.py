"""Whether there is an installer, and a running node can download it."""

from attrs import evolve

from provd.baremetal.images.files import IMPORT_AGAIN
from provd.domain.checks import Check, Result, blocked, impossible, ok, unknown, warning
from provd.provisioning.preflight.fact_groups import ExternalInstaller
from provd.provisioning.preflight.facts import RebuildFacts


def image(facts: RebuildFacts) -> Check:
    """Check that there is an undamaged installer image. An external installer gets a warning."""
    if facts.install_facts.image_problem:
        return impossible("image", facts.install_facts.image_problem, advice=IMPORT_AGAIN)
    match facts.installer.image:
        case None:
            missing = impossible(
                "image",
                "No installer image yet.",
                advice=f"Download an ISO of {facts.product.label} on the page Images, or import one with"
                " `provd image import FILE.iso`.",
            )
            return evolve(missing, href="/images")
        case ExternalInstaller(url):
            return warning(
                "image", "The installer comes from another web server. provd did not check its content.", url
            )
        case release:
            return ok("image", f"{facts.product.label} {release} will be installed.")


def first_use(facts: RebuildFacts) -> Check | None:
    """Block an image that has failed a test installation, and warn of an unproven one for a running node."""
    if (test := facts.installer.image_refuted_by) is not None:
        return blocked(
            "first use",
            f"In test installation {test}, this image has made a wrong system or has changed a data disk.",
            advice=f"See `provd operation show {test}`. Use another image, or repeat the test.",
        )
    if not facts.installer.image_is_new or facts.cluster_node is None or not facts.cluster_node.online:
        return None
    name = facts.host.hostname
    return Check(
        "first use",
        Result.WARNING,
        f"provd has never installed this image here. If that fails, {facts.name} may have no system.",
        advice=f"Test it in a virtual machine first: `provd selftest {name}`.",
        href=f"/images?like={name}#selftest",
    )


def download(facts: RebuildFacts) -> Check | None:
    """Check the result of the trial download of the installer. None if there was no trial."""
    error = facts.install_facts.download_error
    if error is None and facts.install_facts.unread:
        return unknown(
            "download",
            f"provd could not test whether {facts.name} can download the installer.",
            facts.install_facts.unread,
            "Check provd's SSH access with `provd cluster check`.",
        )
    if error is None:
        return None
    who = facts.name if facts.credentials.ssh_key else "provd's own machine"
    if error:
        key = (
            "proxmox.installer_url"
            if isinstance(facts.installer.image, ExternalInstaller)
            else "server.image_url"
        )
        return blocked(
            "download",
            f"The download of the installer failed on {who}.",
            error,
            f"Check server.public_url, {key}, firewalls and provd's log. If the machine boots in another "
            "network that reaches these addresses, rebuild it anyway.",
        )
    if not facts.credentials.ssh_key:
        return warning(
            "download",
            f"The installer is available, but provd cannot test whether {facts.name} reaches it.",
            advice="Run `provd cluster connect`.",
        )
    return ok("download", f"{who} reaches provd and has downloaded a piece of each installer file.")
