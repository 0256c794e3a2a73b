"""Prepares the state in an unpacked backup of provd for this machine."""

import json
import secrets
from collections.abc import Iterator
from datetime import datetime
from functools import partial
from pathlib import Path
from typing import Any

from attrs import frozen

from provd.admin.self_backup import swap
from provd.admin.self_backup.contents import DATABASE, FILES, MANIFEST, Contents
from provd.admin.self_backup.file_format import Summary
from provd.admin.self_backup.handover import Former
from provd.admin.self_backup.history import remember
from provd.admin.settings import keys, sealing
from provd.baremetal.images.files import ImageFiles
from provd.domain.activity import Event, Level, NewActivity
from provd.domain.errors import NeedsAnswer
from provd.domain.text.channels import use_option
from provd.domain.text.secrets import Secret
from provd.domain.text.wording import counted, listed
from provd.proxmox.access import ClusterAccess
from provd.proxmox.credentials.api_token import ApiToken
from provd.proxmox.credentials.files import ClusterCredentials
from provd.store import activity, hosts, images
from provd.store.admin import accounts, self_backup, settings, takeover
from provd.store.cluster import created_cluster, nodes, own_access
from provd.store.cluster.nodes import KnownNode
from provd.store.database import Db, open_store
from provd.store.updates import schedule
from provd.system.keys import STATE_FILE_NAME, KeyPair, Seal
from provd.system.small_files import exists

PAUSED = "provd was recovered from a backup"
OF_THE_MACHINE = (*keys.NETWORK_BOOT, keys.PUBLIC_URL, "server.allowed_hosts", "proxmox.own_guest")
"""These settings stay as they are on this machine."""


@frozen(kw_only=True, eq=False)
class UnpackedBackup:
    """An unpacked backup of provd, with what is needed to adapt it to this machine."""

    present: Contents
    unpacked: Path
    summary: Summary
    source: str
    skipped: list[str]
    passed: list[tuple[str, str]]
    """The name and place of later backups that this state may replace."""
    contact: KnownNode | None
    """A node that the operator has just verified, if provd is not connected."""
    at: datetime
    by: str

    async def prepare(self, *, replace: bool) -> list[str]:
        """Adapt the unpacked database to this machine: pause operations, merge cluster access and settings.

        Return the notes for the operator. Raises `NeedsAnswer` if this provd has a state of its own and
        `replace` is false, and `StoreError`.
        """
        present = self.present
        seal = Seal((self.unpacked / STATE_FILE_NAME).read_bytes())
        manifest = json.loads((self.unpacked / MANIFEST).read_bytes())
        (self.unpacked / MANIFEST).unlink()
        with open_store(self.unpacked / DATABASE) as store:
            store.check()
            if not replace and (own := list(self._own_state(store.read(hosts.hostnames)))):
                agree = use_option("--replace", '"replace": true', "Replace what this provd has")
                raise NeedsAnswer(
                    f"this provd has {listed(own)}, which the backup would replace.",
                    "replace",
                    [f"To agree, {agree}"],
                )
            access = ClusterAccess(
                present.config, present.server_types, present.access.from_files, store, seal
            )
            rows = present.store.read(takeover.read_kept)
            connected = present.access.created if present.access.credentials.has_own_access else None
            own_user = present.access.own_user if connected else f"provd-{secrets.token_hex(4)}@pve"
            adopt_access = partial(self._adopt_access, access, connected, present.access.credentials)
            has_cluster = present.access.exists

            def write(db: Db) -> list[str]:
                """Make all changes to the unpacked database, and return the notes for the operator."""
                paused = takeover.pause_everything(db, PAUSED)
                takeover.keep(db, rows)
                own_access.set_user(db, own_user)
                former = adopt_access(db, seal, manifest)
                self._adopt_settings(db, seal, manifest["settings"])
                notes = [
                    *self.skipped,
                    *(f"Paused {op.noun} {op.id} of {op.hostname}: {op.after_pause} it" for op in paused),
                    *self._notes(db, manifest, has_cluster=has_cluster),
                ]
                self._record(db, former.seal(seal) if former.keys or former.tokens else None, notes)
                return notes

            return await store.write(write, deletes_secrets=True)

    def _own_state(self, hostnames: set[str]) -> Iterator[str]:
        """Yield descriptions of what this provd would lose: hosts other than `hostnames`, past operations,
        and its own backups.

        A new installation that has only imported the nodes has none of them.
        """
        store = self.present.store
        if others := sorted(store.read(hosts.hostnames) - hostnames):
            yield f"the hosts {listed(others)}"
        if count := store.read(takeover.count_operations):
            yield f"a history of {counted(count, 'operation')}"
        if store.read(self_backup.state).sealed_key is not None:
            yield "backups and a recovery key of its own"

    def _adopt_access(
        self,
        access: ClusterAccess,
        connected: created_cluster.CreatedCluster | None,
        own: ClusterCredentials,
        db: Db,
        seal: Seal,
        manifest: dict[str, Any],
    ) -> Former:
        """Write the access to the cluster into the restored database: the present one if there is one, else
        that of the backup.

        Return the former credentials, which have to be locked out.
        """
        seed = self.summary.ssh_key
        token = ApiToken.parse(Secret(manifest["token"])) if manifest["token"] else None
        own_access.set_sealed_token(db, None)
        named = access.configured_fingerprint
        is_other = named and connected is None and self.contact is None and not accounts.belong_to(db, named)
        if access.is_set_by_files or is_other:
            created_cluster.forget(db)
            if own.token is not None:
                access.set_token(db, own.token)
        elif connected is not None and connected.address and connected.fingerprint and own.token:
            row = created_cluster.get(db)
            access.plan(db, connected.name, row.single_node if row and not connected.name else None, own.key)
            access.set_created(db, connected.address, connected.fingerprint, own.token)
        elif seed and token is not None:
            row = created_cluster.get(db)
            contact = self.contact
            access.plan(db, self.summary.cluster, row.first_host if row else None, KeyPair(seed, ""))
            address = contact.address if contact else manifest["address"]
            access.set_created(
                db, address, contact.fingerprint if contact else manifest["fingerprint"], token
            )
            nodes.remember(db, [contact] if contact else [])
        earlier = Former.open(self_backup.state(db).sealed_former, seal)
        return Former(
            [key for key in {*earlier.keys, seed} if key and (own.key is None or key != own.key.seed)],
            [former for former in (*earlier.tokens, token) if former is not None and former != own.token],
        )

    def _adopt_settings(self, db: Db, seal: Seal, from_files: dict[str, object]) -> None:
        """Merge the present settings into the restored database.

        The backup wins, except for the settings of this machine.
        """
        copied = sealing.open_settings(settings.everything(db), seal) | from_files
        for key in OF_THE_MACHINE:
            settings.remove(db, key)
            copied.pop(key, None)
        for key, value in {**self.present.settings.stored, **copied}.items():
            settings.put(db, sealing.seal_setting(key, value, seal))

    def _notes(self, db: Db, manifest: dict[str, Any], *, has_cluster: bool) -> Iterator[str]:
        """Yield what the operator has to know or do after the restore, such as which images are missing."""
        config = self.present.config
        kept = swap.kept_dir(config.paths.state_dir, self.at)
        files = ImageFiles(config.paths.images_dir)
        if missing := [image.name for image in images.everything(db) if files.problem(image)]:
            yield f"Images are not in a backup. Download or import these again: {', '.join(missing)}"
        if (scheduled := schedule.get(db)) is not None and scheduled.timezone is None:
            yield (
                "The schedule of updates has no time zone in this backup, and gets that of this machine. "
                "Check it with `provd cluster schedule show`"
            )
        if not config.network_confirmed:
            yield "PXE boot is off until you confirm this machine's network on the page Settings"
        if manifest["address"] and not has_cluster and created_cluster.get(db) is None:
            yield "The former provd had no API token and SSH key of its own. Connect the cluster"
        if manifest["has_password"]:
            yield "The former provd had the cluster's root password. Change it, or keep that provd off"
        if exists(self.unpacked / FILES):
            yield (
                f"Its YAML files and credentials are in {kept / FILES}. Their server types, notification "
                "targets and defaults for new hosts apply as settings. Copy other keys and scripts to "
                "/etc/provd yourself, but not the former access to the cluster"
            )
        if manifest["only_in_files"]:
            yield f"These need the files: {', '.join(manifest['only_in_files'])}"
        yield "Archives of rebuilds are not in a backup"
        yield "API tokens and roles of accounts that were revoked after the backup are valid again"
        yield f"What this provd had before is in {kept / swap.BEFORE}"

    def _record(self, db: Db, sealed_former: bytes | None, notes: list[str]) -> None:
        """Record the restore in the restored database and its activity log, and reset where backups are."""
        self_backup.forget_places(db)
        remember(db, self.passed)
        self_backup.update(
            db,
            sealed_former=sealed_former,
            tried_at=None,
            other_copies=(),
            other_access=(),
            recovered_at=self.at,
            notes=tuple(notes),
        )
        message = f"{self.by} recovered provd from the backup of {self.summary.taken_at:%Y-%m-%d %H:%M} UTC"
        event = Event.RECOVERY_RESTORED
        activity.append(db, NewActivity(event=event, message=f"{message} ({self.source})"), self.at)
        for note in self.skipped:
            activity.append(db, NewActivity(event=event, message=note, level=Level.WARNING), self.at)
