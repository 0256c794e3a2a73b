"""Reports certificates that expire soon although they should have been renewed, each of them once."""

from collections.abc import Iterator, Sequence
from datetime import datetime, timedelta

from provd.cluster.monitor import ClusterMonitor
from provd.domain.activity import Event, Level, NewActivity
from provd.domain.background_jobs import BackgroundJob
from provd.domain.cluster.cluster import Certificate
from provd.store.database import now
from provd.store.host_changes import AppState

OVERDUE = timedelta(days=12)
"""The remaining validity at which a certificate is reported.

Proxmox VE renews its certificates in the last two weeks, ACME clients a month before.
"""

CERTIFICATES = BackgroundJob(
    name="certificates",
    done="checked when the certificates expire",
    every=timedelta(hours=1),
    overdue_after=timedelta(days=2),
)


async def check(app_state: AppState, monitor: ClusterMonitor, own: datetime | None) -> None:
    """Log a warning, once, for each certificate of provd or a node that expires soon.

    `own` is the expiry of provd's HTTPS certificate.
    """
    survey = monitor.last.survey if monitor.last is not None else None
    for message in expiring(own, survey.certificates if survey is not None else (), now()):
        await app_state.note_once(
            NewActivity(event=Event.CERTIFICATE_EXPIRES, message=message, level=Level.WARNING)
        )


def expiring(own: datetime | None, nodes: Sequence[Certificate], at: datetime) -> Iterator[str]:
    """Yield a message for provd's certificate and for each node's that expires within `OVERDUE`.

    `own` is the expiry of provd's.
    """
    if own is not None and own - at <= OVERDUE:
        yield f"the HTTPS certificate of provd expires on {own:%Y-%m-%d}. Renew it and restart provd"
    for cert in nodes:
        if cert.not_after is not None and cert.not_after - at <= OVERDUE:
            yield (
                f"the certificate of node {cert.node} expires on {cert.not_after:%Y-%m-%d}. Run "
                "`pvecm updatecerts --force` and `systemctl restart pveproxy` there. If it is from ACME or "
                "your own, renew it that way"
            )
