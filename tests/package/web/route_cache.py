"""Lets the apps of a test module share their compiled routes."""

from collections.abc import Iterator

import pytest
from quart import Quart

from package.web.shared_routes import SharedRoutes


@pytest.fixture(scope="module", autouse=True)
def shared_routes() -> Iterator[None]:
    with pytest.MonkeyPatch.context() as patch:
        patch.setattr(Quart, "url_map_class", SharedRoutes)
        yield
