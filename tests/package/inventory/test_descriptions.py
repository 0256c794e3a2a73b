"""The requests in provisioning.yaml: their errors, their values, and how their replies are read."""

import json
import re
from io import BytesIO
from pathlib import Path
from urllib.parse import parse_qsl, unquote

import pytest
from hypothesis import given
from hypothesis import strategies as st

from provd.baremetal.installer.reports import _serials
from provd.config.inventory import Create, Find, InfrastructureSection, Remove
from provd.config.provisioning import describe, load_config
from provd.config.yaml_file import Document
from provd.domain.errors import BadDocument, ConfigError, RegistrationFailed
from provd.inventory.replies import entries_in, id_in, matches, may_be_cut_off
from provd.inventory.requests import fill, type_id_of
from support.described_inventory import NETBOX, REST

CREATE = 'create: {path: /s, body: {name: "{hostname}"}}\n'
FIND = Find(path="/s", list="results", match={"name": "{hostname}"})


def parse(text):
    return Document(Path("p.yaml"), BytesIO(text.encode())).parse(InfrastructureSection)


@pytest.mark.parametrize(
    ("text", "error"),
    [
        (
            "create:\n path: /s/{host_name}",
            "2: create.path: {host_name} is not a placeholder; did you mean {h",
        ),
        (
            'create:\n path: /s\n body:\n  a:\n  - "{x}"',
            "5: create.body.a[0]: {x} is not a placeholder; known",
        ),
        ("create:\n path: /s\n body:\n  a: {hostname}", "4: create.body.a: put the placeholder in quotes"),
        ("create:\n path: /s\n body:\n  a: {hostnme}", "4: create.body.a: put the placeholder in quotes"),
        ("create: {path: /s, body: {a: {name}}}", "1: create.body.a: put the placeholder in quotes"),
        ("create: {path: /s, body: {a: [{uuid}]}}", "1: create.body.a[0]: put the placeholder in quotes"),
        ('create: {path: /s, body: {a: "{hostname"}}', "1: create.body.a: has a brace without its partner"),
        ('create: {path: /s, body: {a: "ip}"}}', "1: create.body.a: has a brace without its partner"),
        ('create: {path: /s, body: {a: "{ip}/24"}}', "1: create.body.a: a placeholder must be the whole"),
        ('create: {path: /s, body: {a: "{{ip}}"}}', "1: create.body.a: a placeholder must be the whole"),
        ('create: {path: /s, body: {a: "{{ ip }}"}}', "1: create.body.a: { ip } is not a placeholder"),
        ('create: {path: /s, body: {a: "{token}"}}', "1: create.body.a: {token} is not a placeholder"),
        ('create: {path: /s, body: {"{ip}": 1}}', "1: create.body.{ip}: a placeholder can only be a value"),
        ("create: {path: /s, body: '{}'}", "1: create.body: must be a mapping"),
        ("create: {path: 'http://other/s'}", "1: create.path: must begin with /"),
        ("create: {path: /a/../s}", "1: create.path: must not have . or .."),
        ("create: {path: '/s/{ip'}", "1: create.path: has a character"),
        ("create: {path: /s, method: GET}", "1: create.method: must be one of POST"),
        ("create: {path: /s, id: $.id}", "1: create.id: must be the name of a field"),
        ("create: {path: '/s/{id}'}", "1: create: cannot have {id}"),
        ("remove: {path: '/s/{id}'}", "1: create: is missing"),
        (CREATE + "remove: {path: /s}", "2: remove.path: needs {id}"),
        (CREATE + "update: {path: '/s/{hostname}'}", "2: update.path: needs {id}"),
        (CREATE + "find: {path: /s}", "2: find.match: is missing"),
        (CREATE + "find: {path: /s, match: {site: 1}}", "2: find.match: needs one of these placeholders"),
        (CREATE + "find: {path: /s, match: {site: {id: 1}}}", "2: find.match.site: must be text or a number"),
        (CREATE + "find: {path: /s, match: {a: '{mac}'}}", "2: find.match: has {mac}, which create does not"),
        ("token_header: 'X-Key: hunter2'", "1: token_header: must be a header with {token}"),
    ],
)
def test_an_error_names_file_line_and_key(text, error):
    with pytest.raises(ConfigError, match=f"^p.yaml:{re.escape(error)}") as raised:
        parse(text)
    assert "hunter2" not in str(raised.value)


@pytest.mark.parametrize("example", [REST, NETBOX], ids=["REST", "NetBox"])
def test_check_config_prints_an_example_as_it_was_meant(tmp_path, example):
    file = tmp_path / "provisioning.yaml"
    file.write_text("server: {public_url: 'http://127.0.0.1'}\npxe: off\n" + example)
    config = load_config(file, {})
    file.write_text(describe(config))
    again = load_config(file, {})
    assert again.infrastructure == config.infrastructure
    assert isinstance(type_id_of(again.infrastructure, "ms-01"), int)


def test_values_keep_their_type():
    section = parse(
        "server_type_map: {a: 3, b: '3', c: 007}\n"
        "create: {path: /s, body: [1, '1', 1.5, 007, true, 'true', no, null, {t: '{server_type_id}'}]}"
    )
    assert [type_id_of(section, name) for name in "abc"] == [3, "3", "007"]
    sent = fill(section.create, {"server_type_id": 3}).body
    assert sent == b'[1, "1", 1.5, "007", true, "true", "no", null, {"t": 3}]'


def test_an_explicit_null_is_no_placeholder():
    section = parse("create: {path: /s, body: {a: {ip: null}}}")
    assert fill(section.create, {}).body == b'{"a": {"ip": null}}'


def test_a_header_without_quotes_gets_advice_about_quotes():
    with pytest.raises(ConfigError, match="put text with a colon in quotes"):
        parse("token_header: X-Api-Key: {token}")


def test_provds_own_protocol_has_the_type_as_text():
    assert type_id_of(parse("server_type_map: {a: 3}"), "a") == "3"


@given(st.text(max_size=20) | st.sampled_from(["../x", "a&b=c", "a?b#c", "%2e%2e", "{ip}", '", "a": "']))
def test_a_value_stays_one_value(serial):
    create = Create(path="/s/{serial}?q={serial}", body={"serial": "{serial}"})
    try:
        request = fill(create, {"serial": serial, "ip": "other"})
    except RegistrationFailed:
        assert not serial.strip(". ") or not serial.isprintable()
        return
    path, query = request.target.split("?")
    assert [unquote(segment) for segment in path.split("/")] == ["", "s", serial]
    assert parse_qsl(query) == [("q", serial)]
    assert json.loads(request.body) == {"serial": serial}


@pytest.mark.parametrize(("path", "value"), [("/s/{id}", ""), ("/s/{id}/", ".."), ("/s?id={id}", " ")])
def test_a_request_that_could_reach_all_entries_is_not_sent(path, value):
    with pytest.raises(RegistrationFailed, match="not sent"):
        fill(Remove(path=path), {"id": value})


@pytest.mark.parametrize(("method", "sent"), [("PATCH", {"b": ""}), ("PUT", {"a": "", "b": ""})])
def test_a_patch_leaves_out_an_empty_value(method, sent):
    request = Create(method=method, path="/s", body={"a": "{serial}", "b": ""})
    assert json.loads(fill(request, {"serial": ""}).body) == sent


@pytest.mark.parametrize(
    ("fields", "headers"),
    [
        ({"next": "http://127.0.0.1/s?page=2"}, {}),
        ({"count": 2}, {}),
        ({"meta": {"totalPages": 2}}, {}),
        ({"links": {"next": {"href": "/2"}}}, {}),
        ({"has_more": True}, {}),
        ({"pageInfo": {"totalRows": 31}}, {}),
        ({"pageInfo": {"isLastPage": False}}, {}),
        ({"pages": 2}, {}),
        ({"total": "31"}, {}),
        ({"@odata.count": 31}, {}),
        ({}, {"content-range": "0-0/31"}),
        ({}, {"x-next-page": "2"}),
        ({}, {"link": '</s?page=2>; rel="next"'}),
        ({}, {"x-total-count": "2"}),
    ],
)
def test_one_of_several_pages_is_no_result(fields, headers):
    with pytest.raises(BadDocument, match="more pages"):
        entries_in(FIND, {"results": [{"name": "nas"}], **fields}, headers)


@pytest.mark.parametrize(
    ("received", "fields", "headers", "is_doubtful"),
    [
        (25, {}, {}, True),
        (10, {"count": 10}, {}, True),
        (25, {}, {"content-range": "0-24/*"}, True),
        (5, {}, {}, False),
        (26, {}, {}, False),
        (25, {"count": 25, "next": None}, {}, False),
        (25, {"total": "25"}, {}, False),
        (25, {"pageInfo": {"isLastPage": True}}, {}, False),
        (25, {}, {"content-range": "0-24/25"}, False),
    ],
)
def test_a_full_page_may_be_cut_off_unless_it_says_otherwise(received, fields, headers, is_doubtful):
    assert may_be_cut_off(fields, headers, received) is is_doubtful


def test_a_complete_reply_is_a_result():
    document = {"count": 1, "next": None, "results": [{"name": "nas", "count": 9}]}
    assert entries_in(FIND, document, {"content-length": "70"}) == document["results"]
    assert entries_in(FIND, {"results": None}, {}) == []


@pytest.mark.parametrize("document", [[], {"data": []}, {"results": 3}, {"results": [{"title": "pve1"}]}])
def test_a_reply_of_another_shape_is_no_result(document):
    with pytest.raises(BadDocument, match=r"Correct infrastructure\.find"):
        entries_in(FIND, document, {})


def test_an_entry_matches_only_with_each_whole_value():
    wanted = {"name": "pve1", "site.id": 1}
    assert matches({"name": "PVE1", "site": {"id": 1}}, wanted)
    assert not matches({"name": "pve10", "site": {"id": 1}}, wanted)
    assert not matches({"name": "pve1", "site": None}, wanted)
    assert not matches({"name": None}, {"name": "none"})


@pytest.mark.parametrize(("value", "read"), [(0, 0), ("a", "a"), ("", None), (True, None), ({}, None)])
def test_an_id_is_a_number_or_text(value, read):
    assert id_in({"data": [{"id": value}]}, "data.0.id") == read


def test_the_serial_number_of_the_system_comes_first_in_any_report():
    dmi = {"baseboard": {"serial": "BOARD-1"}, "chassis": {"serial": "CASE-1"}, "system": {"serial": "SYS-1"}}
    assert _serials(dmi) == ("SYS-1", "BOARD-1", "CASE-1")
