"""The one decision about what an operation may destroy."""

import pytest

from provd.domain.checks import Result
from provd.domain.data_loss import Loss, Nature, check_losses

ISO = Loss("ISO images are lost.", Nature.RENEWABLE, "Download them again.")
FILES = Loss("/srv is lost.", Nature.OWN, "Copy it.")
COPIED = Loss("/opt is only in the archive.", Nature.OWN, has_copy=True)
UNREAD = Loss("provd could not read it.", Nature.UNREAD, "Start it.", "no route")


@pytest.mark.parametrize(
    ("losses", "result"),
    [
        ([ISO], Result.WARNING),
        ([ISO, COPIED], Result.WARNING),
        ([ISO, FILES], Result.BLOCKED),
        ([COPIED, UNREAD], Result.UNKNOWN),
        ([UNREAD, FILES], Result.BLOCKED),
    ],
)
def test_blocks_for_data_without_a_copy_and_for_what_is_unread(losses, result):
    check = check_losses("data", losses)

    assert check.result is result
    assert not check.final


def test_a_refusal_names_only_what_blocks():
    check = check_losses("data", [ISO, FILES, COPIED, UNREAD, FILES])

    assert check.message == "/srv is lost. provd could not read it."
    assert (check.advice, check.evidence) == ("Copy it. Start it.", "no route")


def test_no_loss_gives_no_check():
    assert check_losses("data", []) is None
