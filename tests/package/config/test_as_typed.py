"""Files as people type them and editors save them give the right values, or an error with the cause."""

import json
from io import BytesIO
from pathlib import Path

import pytest
import yaml

from provd.config.fields import duration, fingerprint
from provd.config.provisioning import Config, CredentialsSection, read_credential
from provd.config.server_types import ServerTypesFile
from provd.config.yaml_file import Document
from provd.domain.errors import ConfigError
from provd.domain.text.secrets import Secret
from provd.proxmox.credentials.files import read_token
from provd.system.keys import read_master_key
from support.example_config import EXAMPLES

CONFIG = f"""\
server: {{public_url: "http://192.0.2.1:8080"}}
pxe: off
credentials: {{root_password_hash: $6$salt${"x" * 86}}}
"""
NUC = "server_types:\n  nuc:\n    boot_disk: /dev/sda\n    hostname_prefix: nuc\n"
SAVED = {
    "bom": lambda text: text.encode("utf-8-sig"),
    "powershell": lambda text: text.replace("\n", "\r\n").encode("utf-16"),
    "trailing tabs": lambda text: text.replace("\n", "\t\n").encode(),
    "empty lines": lambda text: f"\n{text}  \n\n".encode(),
    "carriage returns": lambda text: text.replace("\n", "\r").encode(),
}
TYPED = {
    "tabs before comments": lambda text: text.replace("#", "\t#"),
    "tabs after keys": lambda text: text.replace(": ", ":\t"),
    "from a web page": lambda text: text.replace(": ", ":\xa0").replace("  ", "\xa0\xa0"),
    "json with tabs": lambda text: json.dumps(yaml.safe_load(text), indent="\t"),
}


def document(content):
    return Document(Path("file"), BytesIO(content if isinstance(content, bytes) else content.encode()))


def private_file(directory, content):
    (directory / "secret").write_bytes(content)
    (directory / "secret").chmod(0o600)
    return directory / "secret"


@pytest.mark.parametrize("form", SAVED | TYPED)
@pytest.mark.parametrize(("name", "kind"), [("provisioning", Config), ("server-types", ServerTypesFile)])
def test_the_form_of_a_file_does_not_change_its_values(name, kind, form):
    text = (EXAMPLES / f"{name}.yaml").read_text()
    assert document((SAVED | TYPED)[form](text)).parse(kind) == document(text).parse(kind)


@pytest.mark.parametrize("form", SAVED)
def test_the_form_of_a_file_does_not_change_its_secret(tmp_path, form):
    for secret in (" pass wörd ", "first line\nsecond line"):
        file = private_file(tmp_path, SAVED[form](f"{secret}\n"))
        assert read_credential(file, "secret", None, lines="\n" in secret) == Secret(secret)
    assert read_master_key(private_file(tmp_path, SAVED[form]("ab" * 32 + "\n")), 0) == b"\xab" * 32


@pytest.mark.parametrize(
    "text",
    ["no", "Off", "TRUE", "20240917331", "007", "1.10", "+5", "1e3", "12:30", "NUC\xa011", "🧑\u200d💻"],
)
def test_text_is_taken_as_typed(text):
    found = document(f"{NUC}    display_name: {text}").parse(ServerTypesFile)
    assert found.server_types["nuc"].display_name == text


def test_the_key_decides_the_type():
    more = "install: {country: no, keyboard: no}\nssh: {port: '2222'}\nproxmox: {drain: 'yes'}\nhttps: 'off'"
    config = document(CONFIG + more).parse(Config)
    assert config.install.country == "no"
    assert config.install.keyboard == "no"
    assert config.ssh.port == 2222
    assert config.proxmox.drain is True
    assert config.https.enabled is False


def test_json_may_escape_an_emoji():
    assert document(json.dumps({"a": "📷"})).values == {"a": "📷"}


def test_spaces_inside_values_stay():
    assert document("a:\t'x\ty\xa0'\t\nb: >\n  x\n  y\n").values == {"a": "x\ty\xa0", "b": "x y"}


@pytest.mark.parametrize("text", ["1h30m", "1h 30min", "90 min", "1.5 Hours", "1h29m60s", "5400", "0.0625d"])
def test_durations(text):
    assert duration(text) == 5400


@pytest.mark.parametrize("start", ["sha256 Fingerprint=", "SHA256 Fingerprint=", "SHA2-256 Fingerprint=", ""])
@pytest.mark.parametrize("between", [":", " ", ""])
def test_fingerprints(start, between):
    assert fingerprint(start + between.join(["a0"] * 32)) == ":".join(["A0"] * 32)


def test_anchors_mean_what_they_do_elsewhere():
    text = "x-a: &a {p: a, q: a}\nb: &b {q: b, <<: *a, r: &l [b]}\nc: {<<: [*b, *a], r: c}\nd: *l"
    assert document(text).values == {key: yaml.safe_load(text)[key] for key in "bcd"}


def chain(first, following):
    """Fifty anchors, each of which uses the one before."""
    lines = [f"x-{n + 1}: &a{n + 1} {following.replace('*', f'*a{n}')}" for n in range(50)]
    return "\n".join([f"x-0: &a0 {first}", *lines])


@pytest.mark.parametrize(
    ("text", "error"),
    [
        (NUC.replace("  ", "\t"), "file:2: is indented with a tab"),
        (NUC.replace("    host", "\thost"), "file:4: is indented with a tab"),
        (f"{NUC}    display_name: a\tb", "file:5: has a tab in a value"),
        (f"{NUC}    display_name: a\u200bb", "file:5: .*U.200B ZERO WIDTH SPACE"),
        (f"{NUC}    domain: a\xa0b", "file:5: .*U.00A0 NO-BREAK SPACE"),
        (NUC.replace("disk: ", "disk:"), "a space after each key's colon"),
        ("defaults: &a {gpu: true}", "begin its name with x-"),
        ("password: &hidden", "begins with & must be in quotes"),
        ("password: *hidden", r"begins with \* must be in quotes"),
        ('a: "\\ud83d"', "half of a surrogate pair"),
        ("a: &a [*a]", "alias of no complete value"),
        ("a: &a x\nb: &a y", "file:2: .*already in use"),
        ("a: {<<: text}", "use << once, with mappings"),
        (chain("x", "[*, *]"), "larger than 262144 bytes with its aliases"),
        (chain("{a: b}", "{<<: [*, *]}"), "larger than 262144 bytes with its aliases"),
        (chain("x" * 9000, "[*]"), "larger than 262144 bytes with its aliases"),
        (chain("x", "[*]"), "nested too deep"),
        ("a:\t" + "[" * 50_000, "nested too deep"),
    ],
    ids=lambda text: text[-30:],
)
def test_errors_name_the_cause(text, error):
    with pytest.raises(ConfigError, match=error) as caught:
        document(text).parse(ServerTypesFile)
    assert "hidden" not in str(caught.value)


def test_a_token_in_a_table_is_explained(tmp_path):
    file = private_file(tmp_path, "│ full-tokenid │ provd@pve!read │\n│ value │ 0123-4567 │\n".encode())
    with pytest.raises(ConfigError, match="USER@REALM!ID=SECRET"):
        read_token(CredentialsSection(root_password_hash=Secret("x"), cluster_token_file=file), None)


@pytest.mark.parametrize("serial", ["20240917331", "00240917331", "202409E17331"])
def test_the_serial_number_of_a_disk_is_taken_as_typed(serial):
    text = f"{NUC.replace('/dev/sda', serial)}    display_name: NUC\n    disks: [{serial}]"
    nuc = document(text).parse(ServerTypesFile).server_types["nuc"]
    assert nuc.disks == (nuc.boot_disk,)
    assert nuc.boot_disk.endswith(serial)
