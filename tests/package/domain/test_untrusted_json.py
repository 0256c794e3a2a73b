import json
import unicodedata
from contextlib import suppress

import pytest
from hypothesis import example, given
from hypothesis import strategies as st

from provd.domain.errors import BadDocument
from provd.domain.text.untrusted_json import MAX_MARKS, one_line, parse_json

TEXT = st.text(st.characters(exclude_characters="\0", exclude_categories=["Cs"]))
JSON_VALUES = st.recursive(
    st.none()
    | st.booleans()
    | st.integers(-(10**19) + 1, 10**19 - 1)
    | st.floats(allow_nan=False, allow_infinity=False)
    | TEXT,
    lambda inner: st.lists(inner, max_size=5) | st.dictionaries(TEXT, inner, max_size=5),
    max_leaves=20,
)


@given(JSON_VALUES)
def test_reads_valid_json(value: object) -> None:
    """Every value within the limits equals that of Python's parser."""
    assert parse_json(json.dumps(value).encode()) == value
    assert parse_json(json.dumps(value, ensure_ascii=False).encode()) == value


@given(
    st.binary()
    | st.text(alphabet='{}[]",:\\ud80 019eE.-\ud800NaN', max_size=40).map(
        lambda t: t.encode(errors="replace")
    )
)
def test_random_bytes_raise_only_bad_document(body: bytes) -> None:
    """For any bytes."""
    with suppress(BadDocument):
        parse_json(body)


@pytest.mark.parametrize(
    ("body", "reason"),
    [
        pytest.param(b"", "not JSON", id="empty"),
        pytest.param(b'{"a":1', "not JSON", id="cut off"),
        pytest.param(b"[1] 2", "not JSON", id="more after the end"),
        pytest.param(b"\xef\xbb\xbf{}", "not JSON", id="byte order mark"),
        pytest.param(b"\xff\xfe{\0}\0", "not UTF-8", id="UTF-16"),
        pytest.param(b'"\xed\xa0\x80"', "not UTF-8", id="surrogate as bytes"),
        pytest.param(b'{"a":NaN}', "NaN", id="NaN"),
        pytest.param(b"[-Infinity]", "-Infinity", id="infinity"),
        pytest.param(b"[1e999]", "too big", id="float overflow"),
        pytest.param(b'{"a":1,"b":{"a":2,"a":3}}', "same name twice", id="duplicate name"),
        pytest.param(rb'["\ud800"]', "surrogate", id="lone high surrogate"),
        pytest.param(rb'{"\udc00":1}', "surrogate", id="lone low surrogate in a name"),
        pytest.param(rb'["a\u0000b"]', "NUL", id="escaped NUL"),
        pytest.param(b'["a\0b"]', "not JSON", id="plain NUL"),
        pytest.param(b"[10000000000000000000]", "19 digits", id="20 digits"),
        pytest.param(b"[" + b"9" * 100_000 + b"]", "19 digits", id="100,000 digits"),
    ],
)
def test_rejects_ambiguous_json(body: bytes, reason: str) -> None:
    """Everything that parsers read differently or crash on. The error has the reason."""
    with pytest.raises(BadDocument, match=reason):
        parse_json(body)


def test_a_surrogate_pair_is_one_character() -> None:
    """Two escaped surrogates are one ordinary character."""
    assert parse_json(rb'"\ud83d\ude00"') == "\U0001f600"


def test_limits_the_depth() -> None:
    """The limit is exact, and thousands of brackets raise no RecursionError."""
    assert parse_json(b"[" * 25 + b"]" * 25)
    for opening in (b"[" * 26, b'{"a":' * 26, b"[" * MAX_MARKS):
        with pytest.raises(BadDocument, match="deeper than 25"):
            parse_json(opening)


def test_brackets_in_strings_do_not_count() -> None:
    """Also after escaped quotes."""
    assert parse_json(rb'["' + b"[" * 100 + rb"\"{\\" + b'"]') == ["[" * 100 + '"{\\']


def test_limits_the_number_of_values() -> None:
    """Before parsing, which would take long."""
    assert parse_json(b"[" + b"0," * (MAX_MARKS - 1) + b"0]") == [0] * MAX_MARKS
    for body in (b"[" + b"[]," * 80_000 + b"0]", b'"' * 260_000, b'"' + b'\\"' * 500_000, b"[" * 1_000_000):
        with pytest.raises(BadDocument, match="too many values"):
            parse_json(body)


@given(st.text(), st.integers(1, 300))
@example("a\r\nb\x1b[31m\u202egnp.exe\u2066\u2028\x85\ud800", 200)
def test_one_line_returns_one_visible_line(text: str, limit: int) -> None:
    """For any text, within the limit, and encodable."""
    line = one_line(text, limit)
    assert len(line) <= limit
    assert len(f"x{line}".splitlines()) == 1
    line.encode()
    assert not {unicodedata.category(char) for char in line} & {"Cc", "Cf", "Cs", "Zl", "Zp"}


def test_one_line_shows_what_it_changed() -> None:
    """Control characters become escapes, and truncation is marked. Other text is unchanged."""
    assert one_line("Grüße, <b>日本</b>") == "Grüße, <b>日本</b>"
    assert one_line("a\r\n\x1b[0m\u202e") == r"a\r\n\x1b[0m\u202e"
    assert one_line("abcdef", 4) == "abc…"
    assert one_line("abcd", 4) == "abcd"
