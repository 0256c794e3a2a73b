"""Dotted keys, as the manual's tables show them."""

import json
from io import BytesIO
from pathlib import Path

import pytest
import yaml

from provd.admin.settings.layers import load_file
from provd.config.provisioning import Config
from provd.config.server_types import ServerTypesFile
from provd.config.yaml_file import Document
from provd.domain.errors import ConfigError, Invalid
from provd.domain.provisioning.disk_options import LvmOptions
from provd.web.http.request_bodies import OptionsRequest, parse_body
from support.example_config import EXAMPLES

BASICS = "display_name: NUC, boot_disk: /dev/sda, hostname_prefix: nuc"
NUC = "server_types:\n  nuc:\n    display_name: NUC\n    boot_disk: /dev/sda\n    hostname_prefix: nuc\n"
SERVER = "server.public_url: http://192.0.2.5:8080\npxe.enabled: false\n"


def parsed(text, kind=ServerTypesFile):
    return Document(Path("file"), BytesIO(text.encode())).parse(kind)


def dotted(values, prefix=""):
    for key, value in values.items():
        if isinstance(value, dict) and value:
            yield from dotted(value, f"{prefix}{key}.")
        else:
            yield f"{prefix}{key}", value


@pytest.mark.parametrize(("name", "kind"), [("provisioning", Config), ("server-types", ServerTypesFile)])
def test_an_example_means_the_same_with_dotted_keys_only(name, kind):
    text = (EXAMPLES / f"{name}.yaml").read_text()
    assert parsed(yaml.safe_dump(dict(dotted(yaml.safe_load(text)))), kind) == parsed(text, kind)


@pytest.mark.parametrize(
    "keys",
    [
        ["lvm.hdsize: 110", "lvm.maxvz: 0"],
        ["lvm.hdsize: 110", "lvm: {maxvz: 0}"],
        ["lvm: {maxvz: 0}", "lvm.hdsize: '110'"],
        ["lvm:", "lvm.hdsize: 110", "lvm.maxvz: 0"],
        ["<<: {lvm: {hdsize: 50, maxvz: 0}}", "lvm.hdsize: 110"],
        ["<<: {lvm.hdsize: 50, lvm.maxvz: 0}", "lvm: {hdsize: 110}"],
        ["<<: [{lvm.hdsize: 110}, {lvm: {hdsize: 50, maxvz: 0}}]"],
    ],
)
def test_both_spellings_can_be_mixed(keys):
    types = parsed(NUC + "".join(f"    {key}\n" for key in keys)).server_types
    assert types["nuc"].lvm == LvmOptions(hdsize=110, maxvz=0)


@pytest.mark.parametrize(
    ("more", "error"),
    [
        (
            "    lvm.hdsize: 110\n    lvm:\n      hdsize: 110",
            "8: {}.hdsize: is given twice (first on line 6)",
        ),
        (
            "    lvm: {hdsize: 9}\nserver_types.nuc.lvm.hdsize: 8",
            "7: {}.hdsize: is given twice (first on line 6)",
        ),
        ("    lvm: off\n    lvm.hdsize: 110", "7: {}: is given twice (first on line 6)"),
        ("    lvm.maxvz: 0\n    lvm.hdsize: big", "7: {}.hdsize: "),
        ("    lvm.hdsiz: 110", "6: {}.hdsiz: is not a key that provd knows; did you mean hdsize?"),
        ("    lvm.: 110", "6: {}.: is not a key that provd knows; did you mean lvm?"),
        ("    gpu.on: true", "6: server_types.nuc.gpu.on: is not a key that provd knows"),
        ("server_types.nuc.gpus: true", "6: server_types.nuc.gpus: is not a key that provd knows"),
    ],
)
def test_an_error_names_file_line_and_key(more, error):
    with pytest.raises(ConfigError) as caught:
        parsed(NUC + more)
    assert f"file:{error.format('server_types.nuc.lvm')}" in str(caught.value)


@pytest.mark.parametrize(
    ("text", "name"),
    [
        (f"server_types: {{big.gpu: {{{BASICS}}}}}", "big.gpu"),
        (f"server_types.r730.v2: {{{BASICS}}}", "r730.v2"),
        (f"server_types: {{r730.v2: {{{BASICS}}}}}\nserver_types.r730.v2.lvm.hdsize: 110", "r730.v2"),
    ],
)
def test_the_name_of_a_server_type_keeps_its_dots(text, name):
    assert list(parsed(text).server_types) == [name]


def test_the_names_in_a_mapping_of_values_keep_their_dots():
    text = f"""{SERVER}
infrastructure.server_type_map.a.b: 1
infrastructure: {{base_url: 'http://192.0.2.20', server_type_map: {{c.d: 2}}}}
"""
    assert list(parsed(text, Config).infrastructure.server_type_map) == ["a.b", "c.d"]


def test_a_dotted_state_directory_wins_over_that_of_systemd(tmp_path):
    (tmp_path / "provisioning.yaml").write_text(f"{SERVER}paths.state_dir: own\n")
    config = load_file(tmp_path / "provisioning.yaml", {"STATE_DIRECTORY": str(tmp_path / "systemd")})
    assert config.paths.state_dir == tmp_path / "own"


def test_the_api_accepts_them_in_the_options_of_a_host():
    def options(**values):
        return parse_body(OptionsRequest, json.dumps({"options": values}).encode()).options

    address = {"cidr": "192.0.2.21/24", "gateway": "192.0.2.1", "dns": "192.0.2.1"}
    assert options(**dict(dotted(address, "address."))) == options(address=address)
    with pytest.raises(Invalid, match=r"options\.address\.dns: is given twice"):
        options(address=address, **{"address.dns": "192.0.2.2"})


@pytest.mark.parametrize("inherited", ["lvm.hdsize: 50", "lvm: {hdsize: 50}"])
def test_null_clears_a_merged_key_in_either_spelling(inherited):
    cleared = f"server_types: {{nuc: {{<<: {{{inherited}}}, {BASICS}, lvm: null}}}}"
    assert parsed(cleared) == parsed(f"server_types: {{nuc: {{{BASICS}}}}}")
