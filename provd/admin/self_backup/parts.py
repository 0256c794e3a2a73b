"""Wires up the parts that back up and restore provd, and checks them as a whole."""

from attrs import frozen

from provd.admin.self_backup import lockout
from provd.admin.self_backup.contents import Contents
from provd.admin.self_backup.handover import Handover
from provd.admin.self_backup.lockout import Lockout
from provd.admin.self_backup.restore import Restorer
from provd.admin.self_backup.search import Search
from provd.admin.self_backup.survival import NAME, OUTDATED_ADVICE, WOULD_NOT, check_copies, outdated_message
from provd.admin.self_backup.write import BackupWriter
from provd.cluster.connect.connect import ClusterConnector
from provd.cluster.monitor import ClusterMonitor
from provd.domain.checks import Check, blocked, warning
from provd.proxmox.admin import ClusterAdmin
from provd.store.database import now
from provd.system.keys import RESTORE_KEY

OTHER_PROVD = warning(
    NAME,
    "Another provd can log in to the cluster.",
    advice="Recover it with `provd recovery restore`, or lock it out with `provd recovery others --remove`.",
)


@frozen(kw_only=True, eq=False)
class SelfBackup:
    """The parts that back up provd, restore it, and take over from a former provd."""

    copies: BackupWriter
    search: Search
    restorer: Restorer
    handover: Handover

    @classmethod
    def build(
        cls, contents: Contents, connector: ClusterConnector, admin: ClusterAdmin, monitor: ClusterMonitor
    ) -> SelfBackup:
        """Create and connect the parts for backups, the search for other provds, restore and handover."""
        access = contents.access
        connection = connector.connection
        app_state = connector.app_state
        copies = BackupWriter(
            contents=contents,
            connection=connection,
            admin=admin,
            lockout=Lockout(access, connection, monitor, connector.verifier, app_state),
            app_state=app_state,
        )
        return cls(
            copies=copies,
            search=Search(access, copies),
            restorer=Restorer(contents, copies, connector),
            handover=Handover(
                access=access,
                connection=connection,
                admin=admin,
                verifier=connector.verifier,
                seal=contents.seal,
                app_state=app_state,
            ),
        )

    def check(self) -> Check | None:
        """Return the most urgent problem with provd's own backups and recovery.

        Return None if provd would survive its machine, or the owner has declined backups. It does no I/O
        except for small queries.
        """
        state = self.copies.state
        if self.copies.lockout.is_locked_out:
            return blocked(NAME, lockout.MESSAGE, advice=lockout.ADVICE)
        if self.copies.contents.access.is_lost:
            return warning(
                NAME,
                "provd cannot read its access to the cluster: it was encrypted with another database key.",
                advice=f"{RESTORE_KEY}. Or recover provd from a backup, or connect the cluster again.",
            )
        if state.is_outdated:
            message = f"{outdated_message(state)}. provd changes no machine until you decide."
            return blocked(NAME, message, advice=OUTDATED_ADVICE)
        if self.handover.is_due:
            return warning(
                NAME,
                "The former provd can still log in to the cluster.",
                self.handover.problem,
                "Keep it off. provd locks it out as soon as the cluster has quorum.",
            )
        if self.copies.key is not None or state.declined:
            problem = check_copies(state, self.copies.places, now()) if self.copies.key is not None else None
            return problem or (OTHER_PROVD if state.other_access else None)
        if state.other_copies:
            return warning(
                NAME,
                f"{WOULD_NOT}. The nodes have backups of a former provd, "
                "with its hosts and configuration backups.",
                advice="Give its recovery key: `provd recovery restore`. Without it, they are lost.",
            )
        return warning(
            NAME,
            "provd has no backup. Its hosts, "
            "settings and the configuration backups of all nodes would be lost with its machine.",
            advice="Turn on backups and save the recovery key: `provd recovery on`. Or decline them.",
        )
