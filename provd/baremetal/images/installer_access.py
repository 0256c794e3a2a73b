"""Decides which machine may download which installer files.

Each operation has its own secret URL, which is given out only in the boot script. It works while the host
boots the installer, and stops working as soon as the answer file was sent. It ends with an id of the image's
content, so that an HTTP cache can share files between operations (deploy/docs/install.md).
"""

import hmac
from collections.abc import Callable, Mapping
from contextlib import suppress

from attrs import evolve, frozen

from provd.baremetal.images.composite_file import CompositeFile
from provd.baremetal.images.drivers import why_no_drivers
from provd.baremetal.images.installer_files import INITRD, ISO, KERNEL, MERGED, installer_files
from provd.baremetal.images.installer_mode import MODE_FILE_SIZE, TOKEN_SINCE, installer_of, version_of
from provd.baremetal.images.iso import PLACEHOLDER
from provd.baremetal.images.live_file import (
    LIVE,
    can_start_live,
    can_start_relay,
    live_file,
    with_dhcp_timeout,
    with_relay,
)
from provd.baremetal.live_system.settings import settings_archive
from provd.baremetal.live_system.system import LiveSystem
from provd.baremetal.stuck_live_systems import StuckLiveSystems
from provd.config.provisioning import Config
from provd.domain.baremetal.processors import KERNEL_START, Processor, processor_of_kernel
from provd.domain.disks.selection import DiskSelection
from provd.domain.errors import BadImage, Invalid, NotFound
from provd.domain.hosts import Host, HostId, OperationId
from provd.domain.lifecycle import Boots
from provd.domain.operations import Kind, Operation
from provd.domain.provisioning.boot_mode import BootChoice, BootMode
from provd.domain.text.secrets import Secret
from provd.store import hosts, images, operations
from provd.store.baremetal import disk_selections, inspections, rehearsals, wipes
from provd.store.database import Db, now
from provd.store.host_changes import AppState
from provd.store.images import Image
from provd.system.keys import Seal


@frozen(kw_only=True)
class Served:
    """A file with the host and operation that it is served for."""

    name: str
    file: CompositeFile
    host_id: HostId
    operation_id: OperationId | None
    """The operation, or None for a tool or a sample."""


NO_LIVE_SYSTEM = LiveSystem(b"")


class InstallerAccess:
    """Gives each operation a secret URL for its installer files, and resolves requests for them.

    `mode_file` builds auto-installer-mode.toml for an image and a token. It must return the same content
    every time, because machines download the ISO in pieces.
    """

    def __init__(
        self,
        config: Config,
        app_state: AppState,
        seal: Seal,
        mode_file: Callable[[Image, Secret], bytes],
        stuck_live_systems: StuckLiveSystems,
        live_system: LiveSystem = NO_LIVE_SYSTEM,
    ) -> None:
        self._elsewhere = config.proxmox.installer_url
        self._url = config.server.image_url
        self._public_url = config.server.public_url
        self.live_system = live_system
        self._directory = config.paths.images_dir
        self._app_state = app_state
        self._mode_file = mode_file
        self._seal = seal
        self.stuck_live_systems = stuck_live_systems

    def base_url(self, operation: Operation) -> str:
        """Return the secret base URL of the operation's installer files.

        It is always the same for one operation.
        """
        image = self._app_state.store.read(lambda db: _image_of(db, operation.id))
        content_id = _content_id(image) if image is not None else "none"
        return f"{self._url}/{self._token(operation.id)}-{content_id}"

    def boot_mode(self, image: Image | None, choice: BootChoice = BootChoice.AUTO) -> BootMode:
        """Return how this image boots on a machine whose live system has not got stuck.

        Unless the owner has chosen `original`, it is plain without an image, or if machines download the
        installer from another server.
        """
        if choice is BootChoice.ORIGINAL:
            return BootMode.ORIGINAL
        if image is None or self._elsewhere:
            return BootMode.PLAIN
        directory = self._directory / image.name
        if can_start_live(directory, self.live_system):
            return BootMode.LIVE
        return BootMode.RELAY if can_start_relay(directory, self.live_system) else BootMode.PLAIN

    def processor(self, image: Image | None) -> Processor | None:
        """Return the processor architecture of this image's kernel, or None if it is unknown."""
        if image is None or self._elsewhere:
            return None
        try:
            with (self._directory / image.name / KERNEL).open("rb") as kernel:
                return processor_of_kernel(kernel.read(KERNEL_START))
        except OSError:
            return None  # the check `image` reports it

    def boot_mode_of(self, operation: Operation) -> BootMode:
        """Return how the operation's image boots. A change of `boot_mode` since its start does not count."""
        read = self._app_state.store.read
        is_original = read(lambda db: _selection_of(db, operation)).boots_original
        choice = BootChoice.ORIGINAL if is_original else BootChoice.AUTO
        return self.boot_mode(read(lambda db: _image_of(db, operation.id)), choice)

    def skips_live_system(self, host: Host, operation: Operation) -> bool:
        """Whether the operation's next boot does without the live system, because that got stuck before."""
        read = self._app_state.store.read
        image = read(lambda db: _image_of(db, operation.id))
        selection = read(lambda db: _selection_of(db, operation))
        return image is not None and self.stuck_live_systems.is_skipped(
            host, image, operation.id, knows_kept_disks=selection.knows_kept_disks
        )

    def find_live_image(self, db: Db) -> Image | None:
        """Return an image that can start the live system, preferably the default one, or None."""
        known = sorted(images.everything(db), key=lambda image: not image.is_default)
        return next(
            (image for image in known if can_start_live(self._directory / image.name, self.live_system)), None
        )

    def has_installer(self, db: Db) -> bool:
        """Whether machines can get any installer, from an image or from another server."""
        return bool(self._elsewhere or images.everything(db))

    def live_problem(self, db: Db) -> str:
        """Return why no image can start the live system, and what the operator has to do about it."""
        if self.live_system.problem:
            return self.live_system.problem
        if (image := images.default(db) or next(iter(images.everything(db)), None)) is None:
            return "import an ISO of Proxmox VE"
        return f"{self._lack_of(image)}. Import another ISO of Proxmox VE"

    def _lack_of(self, image: Image) -> str:
        """Return a clause on why the image has no live system. Empty if it has one."""
        reason = why_no_drivers(self._directory / image.name)
        return reason and f"the image {image.name} has no live system, because {reason}"

    def live_task_of(self, host: Host) -> Operation | None:
        """Return the operation for which the host must boot the live system now, without an installation.

        That is an erasure or an inspection. None if there is none.
        """

        def find(db: Db) -> Operation | None:
            operation = operations.active_on(db, host.id)
            return operation if operation is not None and self._offered_task(db, operation) else None

        return self._app_state.store.read(find)

    def _offered_task(self, db: Db, operation: Operation) -> str:
        """Return the live system task that the operation offers its host now: `wipe`, `inspect`, or empty."""
        if self._app_state.withholds(operation.host_id):
            return ""
        offers = {"wipe": wipes.find(db, operation.id), "inspect": inspections.find(db, operation.id)}
        return next(
            (task for task, offer in offers.items() if offer is not None and offer.is_offered(now())), ""
        )

    def test_problem(self, image: Image | None) -> str:
        """Return why machines cannot test their hardware before they install `image`. Empty if they can."""
        if self._elsewhere:
            return f"machines download their installer from {self._elsewhere} (proxmox.installer_url)"
        if self.live_system.problem:
            return self.live_system.problem
        return self._lack_of(image) if image is not None else ""

    def live_token(self, operation_id: OperationId) -> Secret:
        """Return the token that authenticates the reports of the live system during this operation."""
        return self._seal.token(f"operations/{operation_id}/live-system")

    def find(self, token: str, name: str) -> Served | None:
        """Return the requested installer file, or None if the token is invalid or it is not offered now.

        It tells `stuck_live_systems` about the request. Raises `BadImage` if the token is valid, but the
        files on disk are missing or damaged.
        """
        token, _, content_id = token.rpartition("-")
        operation_id = self._verify_token(token)
        if operation_id is None:
            return None
        offer = self._app_state.store.read(lambda db: self._offer(db, operation_id))
        # A wrong id could put this image into a cache in place of another one.
        if offer is None or content_id != _content_id(offer.image):
            return None
        file = self._file(offer, name)
        if file is None or (offer.task and name not in (KERNEL, LIVE)):
            return None
        if name == LIVE:
            self.stuck_live_systems.loads(offer.host, operation_id, offer.image)
        elif name in (INITRD, MERGED):
            self.stuck_live_systems.skips(offer.host, operation_id)
        elif name == ISO:  # A live system has yet to start the installer.
            self.stuck_live_systems.set_stuck(offer.host, True)
        return Served(name=name, file=file, host_id=offer.host.id, operation_id=operation_id)

    def has_iso_token(self, operation: Operation, authorization: str | None) -> bool:
        """Whether the Authorization header has the token from the operation's ISO.

        Always True before PVE 9.2, whose installer sends no token, and if the operation has no image.
        """
        image = self._app_state.store.read(lambda db: _image_of(db, operation.id))
        if image is None or version_of(installer_of(image)) < TOKEN_SINCE:
            return True
        expected = f"Bearer {self._answer_token(operation.id).reveal()}"
        return hmac.compare_digest((authorization or "").encode(errors="replace"), expected.encode())

    def _offer(self, db: Db, operation_id: OperationId) -> _Offer | None:
        """Return host, image and task of an operation, or None if its host must not boot that image now."""
        try:
            operation = operations.get(db, operation_id)
            image_id = operations.image_of(db, operation_id)
            if not operation.active or operation.host_id is None or image_id is None:
                return None
            host = hosts.get(db, operation.host_id)
            task = self._offered_task(db, operation)
            if self._app_state.boots(host) is not Boots.INSTALLER and not task:
                return None
            return _Offer(operation, host, images.get(db, image_id), task)
        except NotFound:
            return None  # the operation, host or image was removed

    def _answer_token(self, operation_id: OperationId) -> Secret:
        """Return the token in the operation's ISO, as NAME:SECRET. Anyone with the ISO's URL can read it."""
        return Secret(f"provd:{self._token(operation_id)}")

    def _file(self, offer: _Offer, name: str) -> CompositeFile | None:
        """Return the operation's boot file `name`, or None if there is no such file.

        An initrd of the installer has the longer DHCP timeout and the relay, as far as the boot mode allows.
        """
        # Not cached: three stat calls take 0.1 ms.
        files = self._files(offer)
        if name not in (LIVE, INITRD, MERGED):
            return files.get(name)
        mode = self.boot_mode_of(offer.operation)
        if name == LIVE:
            return None if mode is BootMode.ORIGINAL else self._live_file(offer, files[ISO])
        if mode is BootMode.ORIGINAL:
            # An HTTP cache would also give it to machines in other modes, whose file has the same name.
            return evolve(files[name], private=True)
        if mode is BootMode.PLAIN:
            return with_dhcp_timeout(files[name])
        return with_relay(files[name], self.live_system, settings_archive(self._variables(offer), {}))

    def _files(self, offer: _Offer) -> Mapping[str, CompositeFile]:
        """Return kernel, initrd, ISO and merged initrd by name, with the operation's token in the ISO."""
        image = offer.image
        try:
            mode_file = self._mode_file(image, self._answer_token(offer.operation.id))
        except Invalid as exc:
            raise BadImage(f"cannot build {image.name}/auto-installer-mode.toml: {exc}") from exc
        return installer_files(self._directory / image.name, image.mode_offset, mode_file)

    def _live_file(self, offer: _Offer, iso: CompositeFile) -> CompositeFile | None:
        """Return `live.img` with the settings for the operation's task: wipe, inspect, test or install.

        None if the image cannot start the live system.
        """
        directory = self._directory / offer.image.name
        if not can_start_live(directory, self.live_system):
            return None
        variables = self._variables(offer)
        if offer.task:
            settings = settings_archive({**variables, "task": offer.task}, {})
            return live_file(directory, self.live_system, settings)
        variables |= {
            "task": "install",
            "iso": f"{self.base_url(offer.operation)}/{ISO}",
            "size": iso.size,
            "sha256": offer.image.prepared_sha256,
            "mode_sector": offer.image.mode_offset // MODE_FILE_SIZE,
        }
        if minutes := offer.operation.test_minutes:
            variables |= {"task": "test", "seconds": 60 * minutes}
        settings = settings_archive(variables, {"placeholder": PLACEHOLDER})
        return live_file(directory, self.live_system, settings)

    def _variables(self, offer: _Offer) -> dict[str, object]:
        """Return the shell variables that the relay and all live tasks need: MAC, report URL and token."""
        return {
            "mac": offer.host.mac,
            "url": f"{self._public_url}/api/hosts/{offer.host.id}/live-system",
            "token": self.live_token(offer.operation.id).reveal(),
            # The old system of a replaced node must stay off.
            "comes_back": "yes" if offer.operation.kind in (Kind.REBUILD, Kind.REHEARSAL) else "",
            "rehearsal": "yes" if offer.operation.kind is Kind.REHEARSAL else "",
        }

    def _token(self, operation_id: OperationId) -> str:
        """Return the token for the operation's URLs: its number and a secret derived from it."""
        return f"{operation_id}-{self._seal.token(f'operations/{operation_id}/image').reveal()}"

    def _verify_token(self, token: str) -> OperationId | None:
        """Return the id of the operation that a token is valid for, or None. Does not query the database."""
        digits = token.partition("-")[0]
        if not (digits.isascii() and digits.isdecimal() and len(digits) <= 18):
            return None
        operation_id = OperationId(int(digits))
        expected = self._token(operation_id).encode()
        return operation_id if hmac.compare_digest(token.encode(errors="replace"), expected) else None


@frozen
class _Offer:
    """An image that a host may boot now, and the operation that it is for."""

    operation: Operation
    host: Host
    image: Image
    task: str
    """What the live system does in place of an installation. Empty: it installs."""


def _image_of(db: Db, operation_id: OperationId) -> Image | None:
    """Return the image that was selected for the operation, or None if there is none or it was removed."""
    image_id = operations.image_of(db, operation_id)
    with suppress(NotFound):
        return images.get(db, image_id) if image_id is not None else None
    return None


def _selection_of(db: Db, operation: Operation) -> DiskSelection:
    """Return the disks that the operation's checks have selected. It is empty if none are stored."""
    if operation.kind is Kind.REHEARSAL:
        selection: DiskSelection | None = rehearsals.get(db, operation.id).disks
    else:
        selection = disk_selections.find(db, operation.id)
    return selection or DiskSelection(names=())


def _content_id(image: Image) -> str:
    """Return the id of an image's content in URLs: the first 16 digits of the prepared ISO's SHA-256."""
    return image.prepared_sha256[:16]
