"""Activity rows: stored in the database, sent by the event stream, and logged."""

from datetime import datetime
from enum import StrEnum

from attrs import frozen

from provd.domain.hosts import HostId, OperationId
from provd.domain.lifecycle import State


class Event(StrEnum):
    """All events by their stable names, for programs and tests. Messages can change at any time."""

    # State changes of a host, or reports that did not change it: `host.<Fact>`.
    HOST_SCRIPT_FETCHED = "host.script_fetched"
    HOST_ANSWER_SENT = "host.answer_sent"
    HOST_INSTALL_REPORTED = "host.install_reported"
    HOST_PHONED_HOME = "host.phoned_home"
    HOST_REBUILD_STARTED = "host.rebuild_started"
    HOST_TAKEN_OVER = "host.taken_over"
    HOST_REJOIN_STARTED = "host.rejoin_started"
    HOST_JOIN_STARTED = "host.join_started"
    HOST_COMPLETED = "host.completed"
    HOST_BROKEN_OFF = "host.broken_off"
    HOST_MARKED_READY = "host.marked_ready"
    HOST_IMPORTED = "host.imported"
    HOST_ERASED = "host.erased"

    # Other events of a host
    HOST_REGISTERED = "host.registered"
    HOST_CONFIGURED = "host.configured"
    HOST_PROTECTED = "host.protected"
    HOST_UNPROTECTED = "host.unprotected"
    HOST_LEAVES = "host.leaves"
    """A decommission started."""
    HOST_REMOVED = "host.removed"
    HOST_POWER = "host.power"
    """The machine was switched on, off or reset, or that failed."""
    HOST_BOOT_ONCE = "host.boot_once"
    """A tool was set or cancelled for its next PXE boot, or the machine boots it."""
    HOST_RESET_AFTER_HANG = "host.reset_after_hang"
    """The machine was reset, because it hung while booting."""
    HOST_OLD_SYSTEM_BOOTED = "host.old_system_booted"
    """The machine has started its old system instead of the installer."""
    HOST_OLD_SYSTEM_WAITS = "host.old_system_waits"
    """Something has changed since a failed rebuild, so only a repair brings the old system back."""
    HOST_RESTARTED = "host.restarted"
    HOST_POWERED_OFF = "host.powered_off"
    HOST_POWER_OFF_NEEDED = "host.power_off_needed"
    """provd waits until the operator powers it off."""
    HOST_MEMORY_LOW = "host.memory_low"
    """It has less memory than the installer needs."""
    HOST_HARDWARE_CHANGED = "host.hardware_changed"
    HOST_ROUTE_DOUBTFUL = "host.route_doubtful"
    """The installer sent its request from another NIC than the management NIC."""
    HOST_OTHER_MACHINE = "host.other_machine"
    """A machine with the host's MAC is not the known one. It got no answer file."""
    HOST_SECOND_MACHINE = "host.second_machine"
    """Two machines with the host's MAC requested the answer file. The join waits for an operator."""
    HOST_MACHINE_NEW = "host.machine_new"
    """The rebuild waits until an operator confirms the machine."""
    HOST_MACHINE_CONFIRMED = "host.machine_confirmed"
    """An operator confirmed a machine as this host."""
    HOST_MACHINE_DISMISSED = "host.machine_dismissed"

    # A step of the PXE boot: `boot.<Hop>`
    BOOT_DISCOVER = "boot.discover"
    BOOT_BOOT_SERVER = "boot.boot_server"
    BOOT_SHIM = "boot.shim"
    BOOT_LOADER = "boot.loader"
    BOOT_IPXE = "boot.ipxe"
    BOOT_SCRIPT = "boot.script"
    BOOT_KERNEL = "boot.kernel"
    BOOT_LIVE_SYSTEM = "boot.live_system"
    BOOT_INITRD = "boot.initrd"
    BOOT_ANSWER = "boot.answer"
    BOOT_FIRST_BOOT_SCRIPT = "boot.first_boot_script"
    BOOT_REPORT = "boot.report"
    BOOT_PHONE_HOME = "boot.phone_home"
    BOOT_MISSING_HOP = "boot.missing_hop"
    """The next step is missing."""
    BOOT_DIRECT = "boot.direct"
    """The live system got stuck, so the boot loader starts the installer."""
    BOOT_FLOOD = "boot.flood"
    """There were too many steps to log them all."""

    # From the log of the Proxmox installer
    INSTALLER_PROGRESS = "installer.progress"

    # Machines that are not registered
    MACHINE_SIGHTED = "machine.sighted"
    MACHINE_IGNORED = "machine.ignored"
    MACHINE_UNIGNORED = "machine.unignored"
    MACHINE_TURNED_AWAY = "machine.turned_away"

    # An operation ended: `operation.<Outcome>`
    OPERATION_DONE = "operation.done"
    OPERATION_FAILED = "operation.failed"
    OPERATION_CANCELLED = "operation.cancelled"
    OPERATION_NOT_COPIED = "operation.not_copied"
    """A step that cannot be undone begins without a new backup of provd."""
    OPERATION_PAUSED = "operation.paused"
    """The database may be out of date: an operator has to resume or cancel it."""
    OPERATION_RESUMED = "operation.resumed"
    REPAIR_STARTED = "operation.repair_started"
    OPERATION_STALLED = "operation.stalled"
    """A restore or a backup makes no progress."""
    OPERATION_WAITS = "operation.waits"
    """Another operation changes the cluster, or the cluster cannot take a change now."""
    REBUILD_PREPARES = "rebuild.prepares"
    """The rebuild of a node has started. Its guests migrate before it boots the installer."""
    REBUILD_WAY_BACK = "rebuild.way_back"
    """The commands that bring the old system back without provd."""
    REBUILD_OVERRIDDEN = "rebuild.overridden"
    """Started although checks were blocked."""
    REBUILD_NOT_STARTED = "rebuild.not_started"

    # The disks of an installation
    INSPECTION_STARTED = "host.inspection_started"
    HOST_INSPECTED = "host.inspected"
    """The live system has reported disks, NICs and memory."""
    DISKS_UNDECIDED = "disks.undecided"
    """The rebuild waits until an operator selects the disks."""
    DISKS_SELECTED = "disks.selected"
    DISKS_ERASING = "disks.erasing"
    """The live system gets the order to erase a disk that is in the way of the new system."""
    DISKS_ERASED = "disks.erased"
    """The live system has erased a disk that was in the way of the new system."""
    DISKS_RENAMED = "disks.renamed"
    """A disk that is kept has an old system, or a pool or volume group that the installer will rename."""
    DISKS_UNREADABLE = "disks.unreadable"
    """The installer could not read the new system, so that may not boot."""
    DISKS_UNVERIFIED = "disks.unverified"
    """The installer did not report which disks it has erased."""

    # A test installation
    SELFTEST_STARTED = "selftest.started"
    SELFTEST_PASSED = "selftest.passed"
    SELFTEST_MACHINE_DESTROYED = "selftest.machine_destroyed"
    SELFTEST_MACHINE_LEFT = "selftest.machine_left"
    """provd could not destroy the virtual machine, or may not."""

    # Disks are erased
    WIPE_STARTED = "wipe.started"
    WIPE_MACHINE = "wipe.machine"
    """The machine runs the live system, and has reported its disks."""
    WIPE_UNDECIDED = "wipe.undecided"
    """It waits until an operator selects the disks."""
    WIPE_DECIDED = "wipe.decided"
    WIPE_DISK = "wipe.disk"
    """The progress of a disk."""
    WIPE_DISK_FAILED = "wipe.disk_failed"

    # The join
    JOIN_NEEDS_LOGIN = "join.needs_login"
    """provd was restarted and needs the cluster's root password again."""
    JOIN_REFUSED = "join.refused"
    """The cluster did not add the host; provd tries again."""
    JOIN_STARTED = "join.started"
    """The cluster lists the host, and the host starts corosync."""
    JOIN_PROGRESS = "join.progress"
    JOIN_WAITS_FOR_QUORUM = "join.waits_for_quorum"
    """The step that hangs if corosync traffic is blocked."""
    JOIN_CONNECTION_LOST = "join.connection_lost"
    JOIN_UNVERIFIED = "join.unverified"
    """No other node confirms the new one yet."""
    JOIN_CERTIFICATE = "join.certificate"
    """The new node does not serve the cluster's certificate yet, or does not answer."""
    JOIN_VERIFIED = "join.verified"
    """Another node confirmed the new one."""
    JOIN_CLEANED = "join.cleaned"
    """The remains of a failed join were removed from the host."""
    PROFILE_STARTED = "profile.started"
    PROFILE_APPLIED = "profile.applied"
    """A step of the host's profile was applied."""
    PROFILE_FAILED = "profile.failed"
    """A step of the profile failed. The host works without it, and it can be repeated."""
    SETTINGS_SAVED = "settings.saved"
    """The configuration of the old system was backed up before a rebuild erases it."""
    SETTINGS_NOT_SAVED = "settings.not_saved"
    SETTINGS_MISSING = "settings.missing"
    """The new system lacks a part of the old system's configuration."""
    NODE_OFFLINE = "node.offline"
    """A node is offline, and no operation or maintenance explains that."""
    NODE_UNCHECKED = "node.unchecked"
    """provd cannot tell whether it is online."""
    NODE_BACK = "node.back"
    """A node that was offline or could not be checked is online again."""
    NODE_DEGRADED = "node.degraded"
    """A pool or RAID has lost a disk."""
    NODE_WHOLE = "node.whole"
    """No pool or RAID of the node is degraded any more."""
    NODE_SIGN_OF_LIFE = "node.sign_of_life"
    """It has run during a rescue or replacement, which ends the confirmation that it is off."""
    NODE_SEEN = "node.seen"
    """Any other change of what provd sees of a node."""
    SNAPSHOT_SAVED = "snapshot.saved"
    """A regular configuration backup of a node differs from the one before."""
    SNAPSHOT_FAILS = "snapshot.fails"
    """Several attempts in a row to back up the configuration have failed."""
    SNAPSHOT_LOST_FILES = "snapshot.lost_files"
    """A regular configuration backup lacks essential files that the one before has."""
    ARCHIVE_PROGRESS = "archive.progress"
    ARCHIVE_SAVED = "archive.saved"
    """The files of the old system that a rebuild does not restore were archived."""
    ARCHIVE_INCOMPLETE = "archive.incomplete"
    """Files have outgrown the limit, and are lost."""
    KEY_REMOVED = "key.removed"
    """provd's temporary SSH key is no longer on the host."""
    KEY_REMAINS = "key.remains"

    # Updates, and maintenance for work on the hardware
    UPDATE_STARTED = "update.started"
    UPDATE_OUTPUT = "update.output"
    """A line that apt has printed."""
    UPDATE_NOTE = "update.note"
    """A warning, a configuration file that was kept, or a reboot that is still due."""
    UPDATE_VERIFIED = "update.verified"
    """The node is online, and its services run."""
    UPDATE_FELL_BACK = "update.fell_back"
    """A new kernel did not work, and the node runs the old one again."""
    REHEARSAL_STARTED = "rehearsal.started"
    REHEARSAL_REACHED = "rehearsal.reached"
    """The installer has asked for its answer file, and got none."""
    REHEARSAL_RESET_NEEDED = "rehearsal.reset_needed"
    """The machine may not come back by itself."""
    REHEARSAL_FINDING = "rehearsal.finding"
    """One line of the report."""
    RESTART_STARTED = "restart.started"
    HA_DISARMED = "ha.disarmed"
    HA_ARMED = "ha.armed"
    MAINTENANCE_REQUESTED = "maintenance.requested"
    MAINTENANCE_END_REQUESTED = "maintenance.end_requested"
    MOVE_STARTED = "move.started"
    MOVE_SHUTS_DOWN = "move.shuts_down"
    MOVE_OUTDATED = "move.outdated"
    """The old system has run since the move was prepared."""
    MOVE_ENDED = "move.ended"
    """The node stays on its old disk."""

    # A node leaves the cluster
    MAINTENANCE_STARTED = "maintenance.started"
    MAINTENANCE_PROGRESS = "maintenance.progress"
    """HA services that are still on the node."""
    MAINTENANCE_DRAINED = "maintenance.drained"
    GUEST_MOVES = "guest.moves"
    GUEST_STAYS = "guest.stays"
    GUEST_STARTED = "guest.started"
    GUEST_NOT_STARTED = "guest.not_started"
    MAINTENANCE_ENDED = "maintenance.ended"
    MAINTENANCE_REMAINS = "maintenance.remains"
    CLUSTER_RELEASED = "cluster.released"
    """The other nodes have quorum without it, so it can leave."""
    CLUSTER_SERVICES_DISABLED = "cluster.services_disabled"
    CLUSTER_SERVICES_ENABLED = "cluster.services_enabled"
    CLUSTER_SERVICES_REMAIN = "cluster.services_remain"
    """The cluster services could not be disabled or enabled."""
    CLUSTER_REMOVAL_WAITS = "cluster.removal_waits"
    """The node cannot be removed yet; provd tries again."""
    CLUSTER_EXPECTED_VOTES = "cluster.expected_votes"
    """The other nodes have quorum after `pvecm expected`."""
    CLUSTER_NODE_REMOVED = "cluster.node_removed"
    """`pvecm delnode` removed it."""
    CLUSTER_ENTRY_KEPT = "cluster.entry_kept"
    CLUSTER_FILES_REMOVED = "cluster.files_removed"
    """Its directory in /etc/pve was removed, after a backup."""
    CLUSTER_FILES_REMAIN = "cluster.files_remain"
    CLUSTER_HA_RULES = "cluster.ha_rules"
    """It was removed from HA rules, or could not be."""
    CLUSTER_LEFT = "cluster.left"
    """No node lists it any more."""
    CLUSTER_REPLICATION = "cluster.replication"
    """Replication to it was suspended, runs, or is complete again."""
    CLUSTER_UNDO = "cluster.undo"
    """A failed or cancelled operation has undone a change, or has left one behind."""

    # A dead node is replaced
    CLUSTER_KEY_RENEWED = "cluster.key_renewed"
    CLUSTER_KEY_MISSED = "cluster.key_missed"
    """An offline node does not have the new corosync key."""
    GUEST_RESTORED = "guest.restored"
    GUEST_WITHOUT_DISKS = "guest.without_disks"

    # The cluster as a whole
    CLUSTER_CHANGED = "cluster.changed"
    CLUSTER_PLANNED = "cluster.planned"
    CLUSTER_CREATED = "cluster.created"
    CLUSTER_CONNECTING = "cluster.connecting"
    """provd begins to add its user and its SSH key to an existing cluster."""
    CLUSTER_CONNECTED = "cluster.connected"
    CLUSTER_NOT_CONNECTED = "cluster.not_connected"
    """Connecting to the cluster failed. The message says what may have remained there."""
    CLUSTER_TOKEN_RENEWED = "cluster.token_renewed"  # noqa: S105  # a name
    CLUSTER_TOKEN_NOT_RENEWED = "cluster.token_not_renewed"  # noqa: S105  # a name
    CLUSTER_FORGOTTEN = "cluster.forgotten"
    CLUSTER_RENEWAL_STARTED = "cluster.renewal_started"
    CLUSTER_RENEWAL_PAUSED = "cluster.renewal_paused"
    CLUSTER_RENEWAL_RESUMED = "cluster.renewal_resumed"
    CLUSTER_RENEWAL_CHANGED = "cluster.renewal_changed"
    CLUSTER_RENEWAL_WAITS = "cluster.renewal_waits"
    CLUSTER_RENEWAL_ENDED = "cluster.renewal_ended"
    """An operator ended the rollout before all hosts were done."""
    CLUSTER_RENEWAL_DONE = "cluster.renewal_done"
    CLUSTER_SERVERS_CHANGED = "cluster.servers_changed"
    """The set of infrastructure guests has changed, or the owner has corrected it."""
    CLUSTER_SCHEDULE_CHANGED = "cluster.schedule_changed"
    CLUSTER_SCHEDULE_NOT_STARTED = "cluster.schedule_not_started"
    """A window of the schedule has opened, but no update could start."""
    CLUSTER_SCHEDULE_UNFINISHED = "cluster.schedule_unfinished"
    """The window has closed before all nodes were updated."""
    CLUSTER_SCHEDULE_FAILED = "cluster.schedule_failed"
    """A problem has ended a scheduled update."""
    CLUSTER_UPDATES_PENDING = "cluster.updates_pending"
    CLUSTER_CERTIFICATE_CHANGED = "cluster.certificate_changed"
    CLUSTER_HOST_KEY_PINNED = "cluster.host_key_pinned"

    INVENTORY_TOLD = "inventory.told"
    INVENTORY_PENDING = "inventory.pending"
    INVENTORY_SKIPPED = "inventory.skipped"
    INVENTORY_REMOVED = "inventory.removed"
    INVENTORY_REMAINS = "inventory.remains"

    IMAGE_IMPORTED = "image.imported"
    IMAGE_IMPORT_FAILED = "image.import_failed"
    IMAGE_IMPORT_CANCELLED = "image.import_cancelled"
    IMAGE_DOWNLOAD_FAILED = "image.download_failed"
    IMAGE_DOWNLOAD_CANCELLED = "image.download_cancelled"
    IMAGE_VERIFIED = "image.verified"
    IMAGE_VERIFY_FAILED = "image.verify_failed"
    IMAGE_VERIFY_CANCELLED = "image.verify_cancelled"
    IMAGE_DEFAULT = "image.default"
    IMAGE_REMOVED = "image.removed"

    ACCESS_SIGNED_IN = "access.signed_in"
    ACCESS_SIGNED_OUT = "access.signed_out"
    """The user signed out, or an admin ended the session."""
    ACCESS_TOKEN_CREATED = "access.token_created"  # noqa: S105  # a name
    ACCESS_TOKEN_REVOKED = "access.token_revoked"  # noqa: S105  # a name
    ACCESS_ROLE_CHANGED = "access.role_changed"
    """A Proxmox VE account has got or lost a role."""
    ACCESS_REFUSED = "access.refused"
    """An invalid sign-in link, password or token, or the role was not sufficient."""

    # Alerts
    CONCERN_BEGAN = "concern.began"
    CONCERN_WORSE = "concern.worse"
    CONCERN_ENDED = "concern.ended"
    CONCERN_ACCEPTED = "concern.accepted"
    CONCERN_REOPENED = "concern.reopened"
    """The alert is no longer accepted."""

    NOTIFICATION_FAILED = "notification.failed"
    """A notification was not delivered. provd tries again."""
    NOTIFICATION_WORKS = "notification.works"
    """A notification was delivered for the first time after an error."""
    CERTIFICATE_EXPIRES = "certificate.expires"

    SETTINGS_CHANGED = "settings.changed"
    SERVER_TYPES_RELOADED = "server_types.reloaded"
    SERVER_TYPES_REFUSED = "server_types.refused"
    DATABASE_UNAVAILABLE = "database.unavailable"
    DATABASE_RESTORED = "database.restored"

    # What would happen if a node died
    FORECAST_CHECKED = "forecast.checked"
    FORECAST_WORSE = "forecast.worse"
    FORECAST_MARKED = "forecast.marked"
    """A guest or volume is expendable now, or no longer."""

    # Backups of provd
    RECOVERY_CHANGED = "recovery.changed"
    """An administrator changed something about the backups of provd."""
    RECOVERY_COPIED = "recovery.copied"
    RECOVERY_NOT_COPIED = "recovery.not_copied"
    RECOVERY_OVERDUE = "recovery.overdue"
    """All backups on other machines are too old."""
    RECOVERY_FOUND = "recovery.found"
    """The cluster has backups or credentials of another provd."""
    RECOVERY_RESTORED = "recovery.restored"
    RECOVERY_TAKEN_OVER = "recovery.taken_over"
    """The cluster refuses the former provd."""
    RECOVERY_LOCKED_OUT = "recovery.locked_out"
    """The cluster refuses this provd."""

    # Deprecated: see provd/store/deprecated/events.py.
    HOST_KEYS_NEW = "host.keys_new"
    """An installation has ended, and the owner's ssh does not know the host keys of the new system."""
    HOST_WAKE = "host.wake"
    REBUILD_NOTE = "rebuild.note"
    CLUSTER_LEAVE = "cluster.leave"


class Level(StrEnum):
    INFO = "info"
    WARNING = "warning"
    """The operator should check something, but nothing has failed."""
    ERROR = "error"
    """Something has failed."""


@frozen(kw_only=True)
class Activity:
    """A stored entry of the activity log.

    IDs grow and are never reused. They are also the IDs of the event stream.
    """

    id: int
    at: datetime
    event: str
    """The value of an `Event`, or a name from an older version of provd."""
    message: str
    """One sentence. It can quote untrusted text from machines, so it must be escaped."""
    level: Level = Level.INFO
    host_id: HostId | None = None
    hostname: str = ""
    operation_id: OperationId | None = None
    before: State | None = None
    after: State | None = None
    concern: str = ""
    """The ID of the alert that the entry is about."""


@frozen(kw_only=True)
class NewActivity:
    """An activity row that is not written yet."""

    event: Event
    message: str
    level: Level = Level.INFO
    host_id: HostId | None = None
    operation_id: OperationId | None = None
    before: State | None = None
    after: State | None = None
    concern: str = ""
