"""provd's credentials for the cluster."""

from pathlib import Path

import pytest

from provd.config.provisioning import ProxmoxSection
from provd.domain.errors import ConfigError
from provd.store.cluster import created_cluster
from provd.store.cluster.created_cluster import CreatedCluster
from provd.store.database import open_store
from provd.system.keys import Seal
from support.example_config import cluster_access


async def test_another_sealing_key(tmp_path: Path) -> None:
    """`provd restore` says that provd cannot log in to the cluster that it created."""
    sealed = Seal(b"another key".ljust(32)).seal(bytes(32), "created_cluster/key")
    lost = CreatedCluster(name="lab", first_host=None, sealed_key=sealed)
    with open_store(tmp_path / "provd.db") as store:
        await store.write(lambda db: created_cluster.put(db, lost))
        with pytest.raises(ConfigError, match=r"another database key. Restore sealing.key"):
            cluster_access(ProxmoxSection(), store).check()
