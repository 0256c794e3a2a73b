"""The security page: what is protected in this configuration, what is not, and how to change that.

`deploy/docs/security.md` also lists what the default configuration does not protect. A test compares both.
"""

from collections.abc import Iterator, Mapping
from urllib.parse import urlsplit

from quart import Blueprint, Response

from provd.baremetal.installer.answer_server import answer_server
from provd.config.provisioning import Config, NewMachines
from provd.domain.checks import Check, Result, check_view, ok, warning
from provd.web.http import attempts
from provd.web.http.anonymous_limit import OWN_BURST, OWN_SECONDS, SHARED_BURST, SHARED_SECONDS
from provd.web.rendering import Pages


def blueprint(config: Config, pages: Pages) -> Blueprint:
    """Return the route of the page `/security`, which lists what this configuration protects and exposes."""
    routes = Blueprint("security", __name__)

    @routes.get("/security")
    async def show_page() -> Response:
        protected, exposed = protected_and_exposed(config)
        return pages.open("service/security.html").draw(
            protected=[check_view(check) for check in protected],
            exposed=[check_view(check) for check in exposed],
            steps=network_isolation_steps(config),
        )

    return routes


def protected_and_exposed(config: Config) -> tuple[list[Check], list[Check]]:
    """Return the security checks in two lists: those that are OK, and the others."""
    checks = list(security_checks(config))
    protected = [check for check in checks if check.result is Result.OK]
    return protected, [check for check in checks if check.result is not Result.OK]


def security_checks(config: Config) -> Iterator[Check]:
    """Yield a check for each topic of the security page: OK if it is protected, else a warning."""
    yield sign_in(config)
    yield ok(
        "Passwords",
        "provd does not keep the password of a sign-in. It accepts it only over HTTPS or from its own "
        "machine, and sends it only to a node with a pinned certificate. "
        f"Each address has {attempts.OWN_ATTEMPTS} attempts, then one every {attempts.OWN_SECONDS} s. All "
        f"addresses together have {attempts.ALL_ATTEMPTS}, then one every {attempts.ALL_SECONDS} s.",
    )
    yield dashboard(config)
    yield answer_files(config)
    yield new_machines(config)
    yield ok(
        "Cluster credentials",
        "Hosts never get the cluster's root password or an SSH key: provd adds them through another node.",
    )
    yield ok(
        "Stored secrets",
        "Private keys and answer files are encrypted in the database. The key is the systemd credential "
        "sealing-key, or a file next to it. provd's encrypted backups of itself include it.",
    )
    yield ok(
        "Too many requests",
        "Requests without signing in cannot stop provd. "
        f"Each address can send {OWN_BURST} at once, then one every {OWN_SECONDS} s. All addresses share "
        f"{SHARED_BURST:,} more, then {1 / SHARED_SECONDS:.0f} per second. Others get status 429.",
    )
    yield warning(
        "PXE boot",
        "Firmware cannot verify who sends its boot files. During a rebuild, anyone on the hosts' network can "
        "send other files to the machine, or pretend to be the machine and request its answer file.",
        advice="Close this network, as described below. Start rebuilds only when you are ready.",
    )
    yield warning(
        "Cluster nodes",
        "A host that joins the cluster is root on all its nodes, as with every Proxmox VE cluster.",
        advice="If a host or its disk is stolen, replace /etc/corosync/authkey on all nodes. Nodes with "
        "different keys lose their quorum, and HA resets them. So first stop pve-ha-lrm on all nodes, then "
        "pve-ha-crm, and start both afterwards.",
    )


def network_isolation_steps(config: Config) -> Mapping[str, str]:
    """Return the instructions for keeping others out of the hosts' network, by heading."""
    dashboard = urlsplit(config.dashboard_url)
    port = dashboard.port or (443 if dashboard.scheme == "https" else 80)
    return {
        "Separate the network": "Give the hosts and provd's machine a VLAN or a switch of their own, with "
        "only the router. Firmware sends no VLAN tags, so their ports on the switch must be untagged.",
        "Keep others out": "On the router, allow connections into this network only from your computers, "
        f"and only to provd (TCP {port}) and Proxmox VE (TCP 22 and 8006).",
        "Let the hosts out": "They need DNS, NTP and package repositories (TCP 80 and 443).",
        "Keep guests out": "Virtual machines and containers on vmbr0 are in the hosts' network, unless they "
        "have a VLAN tag. Make the bridge VLAN-aware, and give each guest the tag of another VLAN.",
        "Test it": f"From another network, {config.server.image_url} must not respond.",
    }


def sign_in(config: Config) -> Check:
    """Check that provd requires a sign-in, and warn if `server.auth` is off."""
    if config.server.auth:
        return ok("Sign-in", "People need a signed-in browser, and programs a token.")
    sentence = "Sign-in is off: anyone who can reach provd can erase every host."
    return warning("Sign-in", sentence, advice="Remove server.auth from provisioning.yaml.")


def dashboard(config: Config) -> Check:
    """Check that the dashboard and the API use HTTPS, and warn if they can use plain HTTP."""
    if config.known_https_url:
        return ok("Dashboard and API", "Browsers and programs use HTTPS.")
    if config.https.enabled:
        return warning(
            "Dashboard and API",
            "provd refuses plain HTTP from other machines, but cannot tell if a reverse proxy accepts it.",
            advice="Set https.url and https.trusted_proxies if a reverse proxy provides HTTPS.",
        )
    sentence = "Browsers and programs may use HTTP. Others on their network can read sessions and tokens."
    return warning("Dashboard and API", sentence, advice="Remove `https: off` from provisioning.yaml.")


def answer_files(config: Config) -> Check:
    """Check that the installer gets its answer file over HTTPS with a pinned certificate, and else warn."""
    server = answer_server(config)
    if server.fingerprint:
        return ok(
            "Answer files",
            "The installer gets its answer file over HTTPS, and accepts only provd's certificate.",
        )
    if urlsplit(server.url).scheme == "https":
        return warning(
            "Answer files",
            "The installer gets its answer file over HTTPS, but is not bound to provd's certificate. "
            "A reverse proxy can read the hash of the new root password, and may fetch it unencrypted.",
            advice="Leave provd's own HTTPS on, and set server.public_url to "
            f"http://ADDRESS:{config.server.listen_port}, with the IPv4 address of provd's machine.",
        )
    return warning(
        "Answer files",
        "The installer gets its answer file over HTTP. Others on its network can read the hash of the new "
        "root password.",
        advice="Turn on HTTPS, and use the IPv4 address of provd's machine in server.public_url.",
    )


def new_machines(config: Config) -> Check:
    """Check that a new machine must be confirmed before it joins the cluster; warn if its MAC is enough."""
    if config.identity is NewMachines.CONFIRM:
        return ok(
            "New machines",
            "A machine joins the cluster only after you confirmed it, or if it has the serial number that is "
            "known for the host. This does not stop an attacker who knows this number and the MAC address.",
        )
    return warning(
        "New machines",
        "Every machine with the MAC address of a host joins the cluster during a rebuild.",
        advice="Remove `identity: trust-first-use` from provisioning.yaml.",
    )
