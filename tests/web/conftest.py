from collections.abc import AsyncIterator, Iterator
from pathlib import Path

import pytest
from quart import Quart

from provd.config.provisioning import load_config
from provd.parts import Parts
from provd.wiring import open_parts
from web.page_lab import config_in
from web.shared_routes import SharedRoutes


@pytest.fixture(scope="module", autouse=True)
def shared_routes() -> Iterator[None]:
    with pytest.MonkeyPatch.context() as patch:
        patch.setattr(Quart, "url_map_class", SharedRoutes)
        yield


@pytest.fixture
async def parts(tmp_path: Path) -> AsyncIterator[Parts]:
    """Every part of provd, with auth off and without listeners."""
    config = load_config(config_in(tmp_path), {"STATE_DIRECTORY": str(tmp_path / "state")})
    async with open_parts(config, {}) as parts:
        yield parts
