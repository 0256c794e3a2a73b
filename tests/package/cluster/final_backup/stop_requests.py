"""A rebuild whose owner allows final backups."""

from attrs import evolve

from package.cluster.ok_to_stop.stop_facts import REBUILD
from provd.domain.guests.final_backup import FinalBackupPlan

CONSENT = evolve(REBUILD, final_backup_plan=FinalBackupPlan())
