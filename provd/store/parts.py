"""What every package needs to build its parts."""

from collections.abc import Mapping

from attrs import field, frozen

from provd.config.provisioning import Config
from provd.config.server_types import ServerTypes
from provd.store.database import Store
from provd.store.host_changes import AppState
from provd.system.keys import Seal


@frozen(kw_only=True, eq=False)
class CoreParts:
    """The configuration, the database and the other basics from which each package builds its parts."""

    config: Config
    environ: Mapping[str, str] = field(repr=False)
    server_types: ServerTypes
    store: Store
    seal: Seal
    app_state: AppState
