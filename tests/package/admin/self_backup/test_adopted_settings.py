"""Which settings a recovered provd takes from its copy."""

from types import SimpleNamespace

import pytest

from provd.admin.self_backup.prepare_restore import UnpackedBackup
from provd.admin.settings import sealing
from provd.store.admin import settings
from provd.store.database import open_store
from provd.system.keys import Seal


@pytest.mark.parametrize("here", [{}, {"proxmox.own_guest": 200}])
async def test_the_guest_of_the_former_provd_is_not_taken_for_its_own(tmp_path, here):
    seal = Seal(bytes(32))
    adoption = SimpleNamespace(present=SimpleNamespace(settings=SimpleNamespace(stored=here)))

    def recover(db):
        for key, value in {"proxmox.own_guest": 100, "proxmox.sign_in": False}.items():
            settings.put(db, sealing.seal_setting(key, value, seal))
        UnpackedBackup._adopt_settings(adoption, db, seal, {})
        return sealing.open_settings(settings.everything(db), seal)

    with open_store(tmp_path / "provd.db") as store:
        assert await store.write(recover) == {**here, "proxmox.sign_in": False}
