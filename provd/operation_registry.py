"""All kinds of operations."""

from collections.abc import Mapping

from provd.domain.operations import Kind
from provd.operations.definition import Definition
from provd.provisioning.inspection import operation as inspection
from provd.provisioning.manual_install.operation import continuing_manual_install, with_manual_install
from provd.provisioning.rebuild import only_node
from provd.provisioning.rebuild import operation as rebuild
from provd.provisioning.remove import operation as removal
from provd.provisioning.selftest import operation as selftest
from provd.recovery.failback import operation as failback
from provd.recovery.move import operation as move
from provd.recovery.repair import operation as repair
from provd.recovery.replace import operation as replace
from provd.recovery.rescue import operation
from provd.updates import operation as update

KINDS: Mapping[Kind, Definition] = {
    Kind.REBUILD: with_manual_install(only_node.with_only_node(rebuild.REBUILD)),
    Kind.ADD: with_manual_install(rebuild.REBUILD),
    Kind.MOVE: move.MOVE,
    Kind.REJOIN: continuing_manual_install(rebuild.REJOIN),
    Kind.REPLACE: with_manual_install(replace.REPLACE),
    Kind.DECOMMISSION: removal.DECOMMISSION,
    Kind.WIPE: removal.WIPE,
    Kind.INSPECTION: inspection.INSPECTION,
    Kind.PROFILE: repair.PROFILE,
    Kind.REPAIR: repair.REPAIR,
    Kind.GUESTS: operation.GUESTS,
    Kind.HOMECOMING: failback.FAILBACK,
    Kind.SELFTEST: selftest.SELFTEST,
    Kind.UPDATE: update.UPDATE,
    Kind.RESTART: update.RESTART,
    Kind.MAINTENANCE: update.MAINTENANCE,
    Kind.RETURN: update.RETURN,
}
