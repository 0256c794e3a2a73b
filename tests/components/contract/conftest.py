"""What provd expects of Proxmox VE. Each case runs on the simulator, or on the cluster in PROVD_CONTRACT."""

import os
from pathlib import Path

import pytest

from components.contract import backends
from components.contract.scratch import open_scratch
from deploy.lab.cluster.releases import DEFAULT_PROFILE, PROFILES

REAL = os.environ.get("PROVD_CONTRACT")
RELEASES = [name for name in PROFILES if name.startswith("pve")]


@pytest.fixture(params=["real"] if REAL else RELEASES)
def each_release(request):
    """Repeats a case for each simulated release. The case branches on `pve.release`."""


@pytest.fixture
def backend(request, tmp_path):
    if REAL:
        return backends.real(Path(REAL))
    is_repeated = "each_release" in request.fixturenames
    return backends.simulated(
        tmp_path, request.node.callspec.params["each_release"] if is_repeated else DEFAULT_PROFILE
    )


@pytest.fixture
async def pve(backend):
    """A case that has only this fixture changes nothing."""
    async with backend as pve:
        yield pve


@pytest.fixture
async def scratch(pve):
    """For a case that changes anything."""
    async with open_scratch(pve) as scratch:
        yield scratch
