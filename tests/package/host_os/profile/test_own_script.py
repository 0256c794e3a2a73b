"""The owner's script: its environment, its output, and which version has run."""

import json
import secrets
import sys
from contextlib import nullcontext, suppress
from io import BytesIO

import pytest
import trio

from provd.config.yaml_file import Document
from provd.domain.errors import ConfigError, ScriptFailed
from provd.domain.hosts import HostOptions
from provd.domain.provisioning.profile import Profile
from provd.host_os.profile.own_script import NO_REQUEST, run_on_host, script_drift
from support.fake_root import FakeRoot

TEXTS = {"PROVD_VAR_A": "$(touch hit) `touch hit` '\"\\", "PROVD_VAR_b": "two\nlines ü", "PROVD_VAR_C": ""}


@pytest.fixture
def host(tmp_path):
    host = FakeRoot(tmp_path / "node")
    for directory in ("root", "var/log"):
        (host.root / directory).mkdir(parents=True)
    return host


async def run_once(run, path, environment):
    return await run_on_host(run, path, environment, secrets.token_hex(4))


def script(tmp_path, text):
    (tmp_path / "setup.sh").write_bytes(text.encode())
    return tmp_path / "setup.sh"


async def test_variables_stay_text_and_out_of_the_command(host, tmp_path):
    commands = []

    async def run(command, stdin=b""):
        commands.append(command)
        return await host.run(command, stdin)

    path = script(tmp_path, f"#!{sys.executable}\nimport json, os\nprint(json.dumps(dict(os.environ)))\n")
    await run_once(run, path, TEXTS)

    assert json.loads(host.read("var/log/provd-script.log")).items() >= TEXTS.items()
    assert "touch hit" not in "".join(commands)
    assert set(host.files()) == {
        "var/log/provd-script.log",
        "var/lib/provd-script-version",
        "var/lib/provd-script-run",
    }


def test_a_file_has_its_variables_as_written_and_a_host_adds_its_own(tmp_path):
    (tmp_path / "p.yaml").write_text("variables: {VLAN: 040, ON: no, ROLE: a, SIZE: 1.50, NONE: ''}\n")
    of_type = Document(tmp_path / "p.yaml").parse(Profile)

    merged = Profile(variables={"ROLE": "b"}).over(of_type)

    assert merged.variables == {"VLAN": "040", "ON": "no", "ROLE": "b", "SIZE": "1.50", "NONE": ""}


async def test_a_failure_has_the_last_lines_of_this_run_apart_from_its_message(host, tmp_path):
    host.put("var/log/provd-script.log", "an earlier run\n")
    path = script(tmp_path, "#!/bin/sh\nprintf '1%%\\r9%%\\n\\033[2Jsecret\\n' >&2; exit 32\n")
    with pytest.raises(ScriptFailed) as short:
        await run_once(host.run, path, {})
    with pytest.raises(ScriptFailed) as long:
        await run_once(host.run, script(tmp_path, "#!/bin/sh\nseq 100000; false\n"), {})

    assert (str(short.value), short.value.output) == ("exit status 32", "9%\n\\x1b[2Jsecret")
    assert long.value.output.split() == [str(number) for number in range(99981, 100001)]


async def test_only_a_success_with_the_same_text_and_variables_counts_as_run(host, tmp_path):
    path = script(tmp_path, '#!/bin/sh\n[ ! -e "$PROVD_ROOT/broken" ]\n')
    assert await script_drift(host.run, path, TEXTS)
    await run_once(host.run, path, TEXTS)
    assert await script_drift(host.run, path, TEXTS) == []
    assert await script_drift(host.run, path, {})

    host.put("broken", "")
    with pytest.raises(ScriptFailed):
        await run_once(host.run, path, TEXTS)
    assert await script_drift(host.run, path, TEXTS)

    await run_once(host.run, script(tmp_path, "#!/bin/sh\ntrue\n"), TEXTS)
    assert await script_drift(host.run, script(tmp_path, "#!/bin/sh\n:\n"), TEXTS)


async def test_a_script_from_windows_runs(host, tmp_path):
    await run_once(host.run, script(tmp_path, "\ufeff#!/bin/sh\r\necho ran\r\n"), {})
    assert (host.root / "var/log/provd-script.log").read_bytes() == b"ran\n"


@pytest.mark.parametrize(
    ("ending", "failure"), [("true", ""), ("exit 3", "exit status 3"), ("kill -9 $PPID", "must not reboot")]
)
async def test_a_repeated_request_gets_the_result_of_the_first_start(host, tmp_path, ending, failure):
    path = script(tmp_path, f"#!/bin/sh\necho started\n{ending}\n")
    with suppress(ScriptFailed):
        await run_on_host(host.run, path, TEXTS, "first")

    with pytest.raises(ScriptFailed, match=failure) if failure else nullcontext():
        await run_on_host(host.run, path, TEXTS, "first")

    assert host.read("var/log/provd-script.log") == "started\n"
    assert not host.files("var/")
    await run_on_host(host.run, script(tmp_path, "#!/bin/sh\necho again\n"), TEXTS, "second")
    assert host.read("var/log/provd-script.log") == "started\nagain\n"


async def test_a_repetition_waits_for_the_script_that_still_runs(host, tmp_path):
    path = script(tmp_path, "#!/bin/sh\necho started; head -c 50000000 /dev/zero | cksum >/dev/null\n")
    async with trio.open_nursery() as nursery:
        for _ in range(3):
            nursery.start_soon(run_on_host, host.run, path, {}, "first")
    assert host.read("var/log/provd-script.log") == "started\n"


async def test_a_repair_that_nobody_has_requested_starts_no_script_again(host, tmp_path):
    path = script(tmp_path, "#!/bin/sh\necho started; false\n")
    for request in ("first", NO_REQUEST):
        with pytest.raises(ScriptFailed):
            await run_on_host(host.run, path, {}, request)
    assert host.read("var/log/provd-script.log") == "started\n"


def test_an_error_does_not_quote_a_variable(tmp_path):
    text = b"profile: {script: setup.sh, variables: {TOKEN:hunter-2}}"
    with pytest.raises(ConfigError, match=r"profile\.variables: has an entry") as error:
        Document(tmp_path / "p.yaml", BytesIO(text)).parse(HostOptions)
    assert "hunter" not in str(error.value)
