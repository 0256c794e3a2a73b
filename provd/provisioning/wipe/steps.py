"""Erases disks with the live system."""

from collections.abc import Iterator

from provd.operations.context import Context
from provd.operations.progress.failures import erased_data
from provd.operations.step import Step
from provd.store.baremetal import wipes


def _on_cancel(context: Context) -> Iterator[str]:
    """The order to erase can go out as soon as the live system runs."""
    wipe = context.fleet.store.read(lambda db: wipes.get(db, context.operation.id))
    if wipe.ordered_at is not None:
        yield from erased_data(wipe)
        yield "The machine switches itself off within seconds, except for drives that erase themselves."


BOOT_LIVE = Step(
    name="boot_live",
    title="Boot the live system",
    do=lambda context: context.services.disk_wipe.boot(context),
    is_irreversible=True,
    when=lambda it: it.options.disks is not None,
    on_cancel=_on_cancel,
)
CONFIRM_DISKS = Step(
    name="confirm_disks",
    title="Verify machine and disks",
    do=lambda context: context.services.disk_wipe.decide(context),
    when=BOOT_LIVE.when,
)
ERASE = Step(
    name="erase",
    title="Erase the disks",
    do=lambda context: context.services.disk_wipe.erase(context),
    when=BOOT_LIVE.when,
    erases=True,
)
