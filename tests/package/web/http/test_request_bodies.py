"""Request bodies of the API: parsed, or rejected with the name of the field."""

import json
from contextlib import suppress

import pytest
from attrs import fields
from hypothesis import given
from hypothesis import strategies as st

from provd.domain.errors import BadDocument, Invalid
from provd.domain.hosts import HostOptions
from provd.provisioning.hosts.register import HostDefinition
from provd.provisioning.rebuild.start import RebuildRequest
from provd.provisioning.wipe.start import WipeRequest
from provd.updates.rollout import RenewalRequest
from provd.web.baremetal.images import ImportRequest, RetryRequest, UploadRequest
from provd.web.http.request_bodies import (
    OptionsRequest,
    PasswordRequest,
    parse_body,
)

BODIES = [
    OptionsRequest,
    PasswordRequest,
    RebuildRequest,
    HostDefinition,
    ImportRequest,
    RetryRequest,
    UploadRequest,
]
KEYS = st.sampled_from(
    [
        *(field.name for kind in (*BODIES, HostOptions) for field in fields(kind)),
        "cluster_password",
        "cidr",
        "gateway",
        "dns",
    ]
)
VALUES = st.recursive(
    st.none() | st.booleans() | st.integers() | st.floats() | st.text(max_size=8) | st.just("192.0.2.1/24"),
    lambda inner: (
        st.lists(inner, max_size=3) | st.dictionaries(KEYS | st.text(max_size=5), inner, max_size=4)
    ),
    max_leaves=10,
)


@given(kind=st.sampled_from(BODIES), value=VALUES)
def test_random_json_raises_only_expected_errors(kind: type[object], value: object) -> None:
    """For any JSON."""
    with suppress(Invalid, BadDocument):
        parse_body(kind, json.dumps(value).encode())


@pytest.mark.parametrize(("kind", "field"), [(WipeRequest, "disks"), (RenewalRequest, "hosts")])
def test_an_empty_list_does_not_select_everything(kind: type[object], field: str) -> None:
    """Unlike a missing one."""
    body: dict[str, object] = {"hostname": "pve1"} if kind is WipeRequest else {}
    assert getattr(parse_body(kind, json.dumps(body).encode()), field) is None
    assert getattr(parse_body(kind, json.dumps({**body, field: []}).encode()), field) == ()


@pytest.mark.parametrize(
    ("options", "field", "reason"),
    [
        ({"disks": ["/dev/sda", "sdb"]}, "options.disks", "options.disks[1]: 'sdb' is not a disk"),
        (
            {"address": {"cidr": "192.0.2.1"}},
            "options.address.cidr",
            "options.address.cidr: '192.0.2.1' needs",
        ),
        ({"links": ["x"]}, "options.links", "options.links[0]: 'x' does not appear to be an IPv4"),
        ({"cluster": "no"}, "options.cluster", "options.cluster: 'no' is not one of join, none"),
        ({"nodeid": "0"}, "options.nodeid", "options.nodeid: '0' is not a node id"),
        ({"a" * 1000: 1}, None, "options.aaa"),
    ],
)
def test_errors_name_the_field(options: object, field: str | None, reason: str) -> None:
    """As the input of the form is named, without a list index."""
    with pytest.raises(Invalid) as caught:
        parse_body(OptionsRequest, json.dumps({"options": options}).encode())
    assert str(caught.value).startswith(reason)
    assert len(str(caught.value)) < 500
    assert field is None or caught.value.field == field
