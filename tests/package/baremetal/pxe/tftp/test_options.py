import pytest
from hypothesis import given
from hypothesis import strategies as st

from provd.baremetal.pxe.tftp.options import Bounds, Terms, negotiate

BOUNDS = Bounds()


def answer(asked: dict[str, str], size: int | None = 1000) -> dict[str, str]:
    return dict(negotiate(asked.items(), size=size, bounds=BOUNDS).answer)


@pytest.mark.parametrize(
    ("asked", "granted"),
    [
        ({"blksize": "8"}, {"blksize": "8"}),
        ({"blksize": "1432"}, {"blksize": "1432"}),
        ({"blksize": "1468"}, {"blksize": "1468"}),
        ({"blksize": "65464"}, {"blksize": "1468"}),
        ({"blksize": "7"}, {}),
        ({"blksize": "65465"}, {}),
        ({"blksize": "65536"}, {}),
        ({"blksize": "abc"}, {}),
        ({"blksize": "-8"}, {}),
        ({"blksize": "1e3"}, {}),
        ({"blksize": " 512"}, {}),
        ({"blksize": "\u0665\u0661\u0662"}, {}),
        ({"blksize": "9" * 10_000}, {}),
        ({"tsize": "0"}, {"tsize": "1000"}),
        ({"tsize": "x"}, {}),
        ({"timeout": "1"}, {"timeout": "1"}),
        ({"timeout": "255"}, {"timeout": "255"}),
        ({"timeout": "0"}, {}),
        ({"timeout": "256"}, {}),
        ({"windowsize": "4"}, {"windowsize": "4"}),
        ({"windowsize": "65535"}, {"windowsize": "64"}),
        ({"windowsize": "0"}, {}),
        ({"windowsize": "65536"}, {}),
        ({"BLKSIZE": "512", "tSize": "0"}, {"BLKSIZE": "512", "tSize": "1000"}),
        ({"blksize": "512", "BlkSize": "1024"}, {"blksize": "512"}),
        ({"multicast": "", "utimeout": "1"}, {}),
        ({}, {}),
    ],
)
def test_option_negotiation(asked: dict[str, str], granted: dict[str, str]) -> None:
    """Supported options are granted within their limits. Others are ignored."""
    assert answer(asked) == granted


def test_no_size_in_netascii_mode() -> None:
    """The size of a converted file is unknown (RFC 2349)."""
    assert answer({"tsize": "0", "blksize": "512"}, size=None) == {"blksize": "512"}


def test_defaults_without_options() -> None:
    """Those of RFC 1350, even if the maximum block size is small."""
    assert negotiate([], size=1, bounds=Bounds(blksize=100)) == Terms()


@given(st.lists(st.tuples(st.sampled_from(["blksize", "TSIZE", "timeout", "windowsize", "x"]), st.text())))
def test_grants_requested_options_only(asked: list[tuple[str, str]]) -> None:
    """Each at most once, and within its limits."""
    terms = negotiate(asked, size=5, bounds=BOUNDS)
    names = [name for name, _ in terms.answer]
    assert set(names) <= {name for name, _ in asked}
    assert len({name.lower() for name in names}) == len(names)
    assert 8 <= terms.blksize <= BOUNDS.blksize
    assert 1 <= terms.windowsize <= BOUNDS.windowsize
    assert terms.timeout is None or 1 <= terms.timeout <= 255


@given(st.integers(), st.integers(), st.integers())
def test_never_exceeds_the_request(blksize: int, windowsize: int, timeout: int) -> None:
    """Blocks and windows are at most as large as requested, and timeouts are exact."""
    asked = {"blksize": blksize, "windowsize": windowsize, "timeout": timeout}
    granted = answer({name: str(value) for name, value in asked.items()})
    for name in ("blksize", "windowsize"):
        assert int(granted.get(name, "0")) <= max(asked[name], 0)
    assert int(granted.get("timeout", timeout)) == timeout
