"""A rollout keeps exactly the consents that its owner has given."""

from unittest.mock import AsyncMock, Mock

import pytest

from provd.domain.operations import Kind
from provd.store.updates import rollouts
from provd.updates import rollout_checks
from provd.updates.rollout import Rollouts

CONSENTS = ("restart_guests", "restart_hosts", "shut_down_guests", "keep_root_password")


@pytest.mark.parametrize("given", CONSENTS)
async def test_one_consent_does_not_stand_for_another(monkeypatch, given):
    monkeypatch.setattr(rollouts, "start", Mock())
    monkeypatch.setattr(rollout_checks, "troubles", lambda _: ())
    service = AsyncMock()
    service.check.return_value = []
    service.app_state.change.side_effect = lambda write: write(Mock())
    request = Mock(**{consent: consent == given for consent in CONSENTS})
    await Rollouts.start(service, request, "root", Kind.REBUILD)
    assert [consent for consent in CONSENTS if rollouts.start.call_args.kwargs[consent]] == [given]
