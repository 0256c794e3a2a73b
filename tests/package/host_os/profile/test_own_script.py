"""The owner's script: its environment, its output, and which version has run."""

import json
import sys

import pytest

from provd.config.yaml_file import Document
from provd.domain.errors import ScriptFailed
from provd.domain.provisioning.profile import Profile
from provd.host_os.profile.own_script import run_on_host, script_drift
from support.fake_root import FakeRoot

TEXTS = {"PROVD_VAR_A": "$(touch hit) `touch hit` '\"\\", "PROVD_VAR_b": "two\nlines ü", "PROVD_VAR_C": ""}


@pytest.fixture
def host(tmp_path):
    host = FakeRoot(tmp_path / "node")
    for directory in ("root", "var/log"):
        (host.root / directory).mkdir(parents=True)
    return host


def script(tmp_path, text):
    (tmp_path / "setup.sh").write_bytes(text.encode())
    return tmp_path / "setup.sh"


async def test_variables_stay_text_and_out_of_the_command(host, tmp_path):
    commands = []

    async def run(command, stdin=b""):
        commands.append(command)
        return await host.run(command, stdin)

    path = script(tmp_path, f"#!{sys.executable}\nimport json, os\nprint(json.dumps(dict(os.environ)))\n")
    await run_on_host(run, path, TEXTS)

    assert json.loads(host.read("var/log/provd-script.log")).items() >= TEXTS.items()
    assert "touch hit" not in "".join(commands)
    assert set(host.files()) == {"var/log/provd-script.log", "var/lib/provd-script-version"}


def test_a_file_has_its_variables_as_written_and_a_host_adds_its_own(tmp_path):
    (tmp_path / "p.yaml").write_text("variables: {VLAN: 040, ON: no, ROLE: a, SIZE: 1.50, NONE: ''}\n")
    of_type = Document(tmp_path / "p.yaml").parse(Profile)

    merged = Profile(variables={"ROLE": "b"}).over(of_type)

    assert merged.variables == {"VLAN": "040", "ON": "no", "ROLE": "b", "SIZE": "1.50", "NONE": ""}


async def test_a_failure_has_the_last_lines_of_this_run_apart_from_its_message(host, tmp_path):
    host.put("var/log/provd-script.log", "an earlier run\n")
    path = script(tmp_path, "#!/bin/sh\nprintf '1%%\\r9%%\\n\\033[2Jsecret\\n' >&2; exit 32\n")
    with pytest.raises(ScriptFailed) as short:
        await run_on_host(host.run, path, {})
    with pytest.raises(ScriptFailed) as long:
        await run_on_host(host.run, script(tmp_path, "#!/bin/sh\nseq 100000; false\n"), {})

    assert (str(short.value), short.value.output) == ("exit status 32", "9%\n\\x1b[2Jsecret")
    assert long.value.output.split() == [str(number) for number in range(99981, 100001)]


async def test_only_a_success_with_the_same_text_and_variables_counts_as_run(host, tmp_path):
    path = script(tmp_path, '#!/bin/sh\n[ ! -e "$PROVD_ROOT/broken" ]\n')
    assert await script_drift(host.run, path, TEXTS)
    await run_on_host(host.run, path, TEXTS)
    assert await script_drift(host.run, path, TEXTS) == []
    assert await script_drift(host.run, path, {})

    host.put("broken", "")
    with pytest.raises(ScriptFailed):
        await run_on_host(host.run, path, TEXTS)
    assert await script_drift(host.run, path, TEXTS)

    await run_on_host(host.run, script(tmp_path, "#!/bin/sh\ntrue\n"), TEXTS)
    assert await script_drift(host.run, script(tmp_path, "#!/bin/sh\n:\n"), TEXTS)


async def test_a_script_from_windows_runs(host, tmp_path):
    await run_on_host(host.run, script(tmp_path, "\ufeff#!/bin/sh\r\necho ran\r\n"), {})
    assert (host.root / "var/log/provd-script.log").read_bytes() == b"ran\n"
