from pathlib import Path

import pytest


@pytest.fixture(scope="session")
def compiled(tmp_path_factory: pytest.TempPathFactory) -> Path:
    """The cache of compile_once.py, for the containers of one worker."""
    return tmp_path_factory.mktemp("compiled")
