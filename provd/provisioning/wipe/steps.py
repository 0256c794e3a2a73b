"""The steps of a wipe, which erases disks with the live system."""

from collections.abc import Iterator

from provd.baremetal.progress.failures import erased_data
from provd.operations.context import Context
from provd.operations.step import Step
from provd.provisioning.wipe.disks import DiskWipe
from provd.provisioning.wipe.options import WipeOptions
from provd.store.baremetal import wipes


def _on_cancel(context: Context) -> Iterator[str]:
    """Yield the warnings for cancelling a wipe: what is erased already, and that the machine powers off.

    There are none before the order to erase, which can go out as soon as the live system runs.
    """
    wipe = context.store.read(lambda db: wipes.get(db, context.operation.id))
    if wipe.ordered_at is not None:
        yield from erased_data(wipe)
        yield "The machine switches itself off within seconds, except for drives that erase themselves."


BOOT_LIVE = Step(
    name="boot_live",
    title="Boot the live system",
    do=lambda context: context.services[DiskWipe].boot(context),
    is_irreversible=True,
    when=lambda situation: isinstance(situation.options, WipeOptions),
    on_cancel=_on_cancel,
)
CONFIRM_DISKS = Step(
    name="confirm_disks",
    title="Verify machine and disks",
    do=lambda context: context.services[DiskWipe].decide(context),
    when=BOOT_LIVE.when,
)
ERASE = Step(
    name="erase",
    title="Erase the disks",
    do=lambda context: context.services[DiskWipe].erase(context),
    when=BOOT_LIVE.when,
    erases=True,
)
