import os
from pathlib import Path

import pytest

from components.service.package import build_package
from deploy.lab.cluster.locked_file import exclusive


@pytest.fixture(scope="session")
def compiled(tmp_path_factory: pytest.TempPathFactory) -> Path:
    """The cache of compile_once.py, for the containers of one worker."""
    return tmp_path_factory.mktemp("compiled")


@pytest.fixture(scope="session")
def debian_package(tmp_path_factory: pytest.TempPathFactory) -> Path:
    """The package of this checkout. The first worker of a run builds it for all."""
    base = tmp_path_factory.getbasetemp()
    directory = (base.parent if "PYTEST_XDIST_WORKER" in os.environ else base) / "debian-package"
    with exclusive(directory):
        return next(directory.glob("*.deb"), None) or build_package(directory)
