"""The type that provd adds for imported nodes does not count as one of the owner's."""

import pytest

from provd.admin.settings.settings import DEFAULT_TYPE
from provd.config.server_types import ServerTypes, parse_server_types
from provd.provisioning.hosts.server_type import IMPORTED, default_server_type


@pytest.mark.parametrize(("own", "default"), [(["nuc"], "nuc"), (["nuc", "gpu"], None), ([], IMPORTED)])
def test_the_only_own_type_is_the_default(tmp_path, own, default):
    types = ServerTypes(tmp_path / "server-types.yaml", optional=True)
    types.use_stored(parse_server_types(dict.fromkeys([*own, IMPORTED], DEFAULT_TYPE)))
    assert default_server_type(types) == default
