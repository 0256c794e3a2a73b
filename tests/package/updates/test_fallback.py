"""A node that has returned to its old kernel does not count as updated."""

from unittest.mock import AsyncMock, Mock

import pytest

from deploy.lab.machine.kernels import FIRST_KERNEL, NEW_KERNEL
from package.operations.step_lab import context_on
from provd.domain.errors import Incomplete
from provd.updates import kernel_trial
from provd.updates.steps import reboot


async def test_the_old_kernel_after_the_reboot_is_a_failure(parts, monkeypatch):
    progress = Mock(old_kernel=FIRST_KERNEL, next_kernel=NEW_KERNEL)
    monkeypatch.setattr(reboot, "update_progress", lambda _: progress)
    monkeypatch.setattr(reboot.packages, "read_updates", AsyncMock(return_value=Mock(kernel=FIRST_KERNEL)))
    monkeypatch.setattr(kernel_trial, "read_trial", AsyncMock(return_value=Mock(journal=())))
    monkeypatch.setattr(kernel_trial, "end", AsyncMock())
    with pytest.raises(Incomplete, match=f"kernel {NEW_KERNEL} did not work"):
        await reboot._check_kernel(await context_on(parts, None))
    kernel_trial.end.assert_awaited_once()
