"""What a start compares with the losses of its plan."""

import json
from contextlib import nullcontext
from datetime import UTC, datetime

import pytest

from provd.host_os.restore.preview import PreviewItem, RestorePreview
from provd.provisioning.preflight.losses import MOST_NAMES, lost_files
from provd.provisioning.preflight.run import OutdatedPlan, PreflightReport
from provd.provisioning.rebuild.start import RebuildRequest
from provd.web.http.request_bodies import parse_body

SEVEN = [f"disk-{number}" for number in range(7)]
MANY = [f"file-{number}" for number in range(MOST_NAMES + 1)]


def losing(names, **more):
    lost = [PreviewItem("volumes", tuple(names), size=len(str(names)), **more)]
    erased = tuple(lost_files(RestorePreview(lost=lost)))
    return PreflightReport(host_id=1, hostname="pve1", at=datetime.now(UTC), checks=(), erased=erased)


@pytest.mark.parametrize(
    ("shown", "now", "has_grown"),
    [
        (["a (12.3 MiB)", "b (1 MiB)"], ["b (2 GiB)", "a (12.4 MiB)"], False),
        (["a (12.3 MiB)", "b (1 MiB)"], ["a"], False),
        (["a"], ["a", "b"], True),
        (SEVEN, [*SEVEN[:6], "another"], True),
        (MANY, [*MANY, "another"], True),
        (["Win\u00a011.iso", "two\nlines"], ["Win\u00a011.iso", "two\nlines"], False),
    ],
)
def test_only_a_new_name_stops_a_start(shown, now, has_grown):
    request = parse_body(RebuildRequest, json.dumps({"shown_losses": losing(shown).losses}).encode())
    with pytest.raises(OutdatedPlan) if has_grown else nullcontext():
        losing(now).raise_if_grown(request.shown_losses)


def test_the_files_that_each_system_has_may_change():
    assert losing(["/tmp/a"], is_usual=True).losses == losing(["/tmp/b"], is_usual=True).losses
