"""The first access to provd: with a link in the log, a token in the environment, or the cluster's root."""

import logging
from collections.abc import Mapping
from datetime import timedelta

import trio

from provd.config.provisioning import Config
from provd.domain.accounts import ROOT
from provd.domain.activity import Event, Level, NewActivity
from provd.domain.text.secrets import Secret
from provd.proxmox.access import ClusterAccess
from provd.proxmox.connection import ClusterConnection
from provd.store.admin import accounts
from provd.store.admin import auth as auth_rows
from provd.store.database import Store
from provd.store.host_changes import AppState, Change
from provd.system.installation import own_command
from provd.web.http import auth
from provd.web.http.tls import fingerprint_to_compare

log = logging.getLogger("provd")

API_TOKEN_VARIABLE = "PROVD_API_TOKEN"  # noqa: S105  # its name, not its value
"""API token to accept while provd runs with it, for scripts that start provd."""

FIRST_LINK_LIFETIME = timedelta(days=1)
"""Only the links in the log last longer than `auth.LINK_LIFETIME`. That tells them from the others."""


async def accept_environment_token(app_state: AppState, environ: Mapping[str, str]) -> None:
    """Accept `PROVD_API_TOKEN` as an admin token, or delete its stored token if the variable is not set."""
    if (token := environ.get(API_TOKEN_VARIABLE)) is not None:
        await auth.accept_token(app_state, auth.ENVIRONMENT, Secret(token))
    else:
        await auth.end_token(app_state, auth.ENVIRONMENT)


async def follow_configured_cluster(app_state: AppState, connection: ClusterConnection) -> None:
    """Bind the account roles to the configured cluster, and remove those of a previous cluster.

    provisioning.yaml can name another cluster at each start. Nothing changes if the roles already belong to
    the configured certificate.
    """
    fingerprint = connection.section.join_fingerprint
    # At the first start after an upgrade, the configured certificate can be one that a rebuild has replaced.
    known = () if app_state.store.read(accounts.certificates) else connection.remembered()

    def work(change: Change) -> None:
        lost = [name for name in accounts.roles(change.db) if name != ROOT]
        accounts.follow_cluster(change.db, fingerprint)
        accounts.add_certificates(change.db, [node.fingerprint for node in known])
        if lost:
            message = (
                f"removed the roles of {', '.join(lost)}: the configuration no longer names their cluster"
            )
            change.note(NewActivity(event=Event.ACCESS_ROLE_CHANGED, message=message, level=Level.WARNING))

    if not app_state.store.read(lambda db: accounts.belong_to(db, fingerprint)):
        await app_state.change(work)


async def offer_first_sign_in(config: Config, app_state: AppState, access: ClusterAccess) -> None:
    """Log sign-in links until provd has a cluster, and then revoke them.

    With a cluster, whoever reads such a link would control all nodes. With authentication off, it only logs a
    warning.
    """
    if not config.server.auth:
        log.warning("server.auth is off: anyone who can reach this port can erase every host")
        return
    store = app_state.store
    async with trio.open_nursery() as nursery:
        if not access.exists:
            nursery.start_soon(_log_sign_in_links, config, store)
        while not access.exists:
            await app_state.change_signal.next().wait()
        nursery.cancel_scope.cancel(reason="provd has a cluster")
    if logged := store.read(lambda db: auth_rows.links_longer_than(db, auth.LINK_LIFETIME)):
        await store.write(lambda db: auth_rows.delete_links(db, logged))
        log.info("revoked the sign-in links in this log, because provd has a cluster")
    if not store.read(auth_rows.was_used):
        log.info("nobody has signed in yet: for a link to the dashboard, run: %s", own_command("sign-in"))


async def _log_sign_in_links(config: Config, store: Store) -> None:
    """Log a new sign-in link at once and every day, until somebody has signed in."""
    while not store.read(auth_rows.was_used):
        link = await auth.create_sign_in_link(store, config.dashboard_url, FIRST_LINK_LIFETIME)
        # The only secret that provd logs: it works once and expires after a day.
        log.info(
            "nobody has signed in yet: sign in at %s (works once; for a new link run: %s)",
            link.reveal(),
            own_command("sign-in"),
        )
        if fingerprint := fingerprint_to_compare(config):
            log.info("the browser warns about provd's certificate; compare its SHA-256: %s", fingerprint)
        await trio.sleep(FIRST_LINK_LIFETIME.total_seconds())
