"""Text in responses of the API."""

import pytest

from provd.proxmox.api.responses import parse


@pytest.mark.parametrize(
    ("sent", "expected"),
    [
        ("Öffentlich".encode().decode("latin-1"), "Öffentlich"),
        ("/mnt/Büro".encode().decode("latin-1"), "/mnt/Büro"),
        ("Öffentlich", "Öffentlich"),
        ("Фото", "Фото"),
        ("a\x96\x1b\tb", r"a\x96\x1b\tb"),
        ("\u202e".encode().decode("latin-1"), r"\u202e"),
    ],
)
def test_utf_8_is_decoded_and_control_characters_are_escaped(sent, expected):
    assert parse(str, sent, "/storage") == expected
