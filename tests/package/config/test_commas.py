"""A comma inside a value, where YAML would split it."""

from io import BytesIO
from pathlib import Path

import pytest

from provd.config.yaml_file import Document
from provd.domain.errors import ConfigError
from provd.domain.provisioning.profile import Profile


def document(text):
    return Document(Path("p.yaml"), BytesIO(text.encode()))


@pytest.mark.parametrize(
    "text",
    [
        "kernel_arguments: [pcie_acs_override=downstream,multifunction, modprobe.blacklist=radeon,nouveau]",
        "kernel_arguments: [iommu=pt,nosmt]",
        "kernel_arguments: [isolcpus=1 ,2]",
        "storage: [{id: nas, server: nas, export: /a, content: [iso], options: vers=4.1,soft}]",
    ],
)
def test_it_is_refused_with_its_line(text):
    for read in (Document.parse, Document.as_json):
        with pytest.raises(ConfigError, match=r"p\.yaml:2: .* Put that value in quotes"):
            read(document(f"packages: [htop]\n{text}\n"), Profile)


@pytest.mark.parametrize(
    ("text", "arguments"),
    [
        ("[\"a=b,c\",'d=e,f']", ("a=b,c", "d=e,f")),
        ("[nosmt,a=b, c=d,]", ("nosmt", "a=b", "c=d")),
        ("[a=b,\r\n  c]", ("a=b", "c")),
        ("\n- a=b,c\n- d", ("a=b,c", "d")),
    ],
)
def test_what_is_clear_stays_valid(text, arguments):
    assert document(f"kernel_arguments: {text}\n").parse(Profile).kernel_arguments == arguments
