"""Reports certificates that expire soon although they should have been renewed, each of them once."""

from collections.abc import Iterator, Sequence
from datetime import datetime, timedelta

from provd.cluster.monitor import ClusterMonitor
from provd.domain.activity import Event, Level, NewActivity
from provd.domain.background_jobs import BackgroundJob
from provd.domain.cluster.cluster import Certificate
from provd.store.database import now
from provd.store.host_changes import Fleet

OVERDUE = timedelta(days=12)
"""Before the end. Proxmox VE renews its certificates in the last two weeks, ACME clients a month before."""

CERTIFICATES = BackgroundJob(
    name="certificates",
    done="checked when the certificates expire",
    every=timedelta(hours=1),
    overdue_after=timedelta(days=2),
)


async def check(fleet: Fleet, monitor: ClusterMonitor, own: datetime | None) -> None:
    """`own`: the end of the HTTPS certificate that provd serves."""
    survey = monitor.last.survey if monitor.last is not None else None
    for message in expiring(own, survey.certificates if survey is not None else (), now()):
        await fleet.note_once(
            NewActivity(event=Event.CERTIFICATE_EXPIRES, message=message, level=Level.WARNING)
        )


def expiring(own: datetime | None, members: Sequence[Certificate], at: datetime) -> Iterator[str]:
    if own is not None and own - at <= OVERDUE:
        yield f"the HTTPS certificate of provd expires on {own:%Y-%m-%d}. Renew it and restart provd"
    for one in members:
        if one.not_after is not None and one.not_after - at <= OVERDUE:
            yield (
                f"the certificate of node {one.node} expires on {one.not_after:%Y-%m-%d}. Run "
                "`pvecm updatecerts --force` and `systemctl restart pveproxy` there. If it is from ACME or "
                "your own, renew it that way"
            )
