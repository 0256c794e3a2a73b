"""The installer's log, from its files through the relay's filter to what provd concludes."""

import shutil
import subprocess

import pytest

from provd.baremetal.installer.log import COMMANDS, EXITED, FETCH, LONGEST_LOG, MAIN, clean_log, parse_log
from provd.baremetal.live_system.system import GUEST

START = "INFO: Starting auto installer\n"
WORKING = f"{START}INFO: Calling low-level installer\nINFO: progress   3.0 % - create LVs\n"
FAILED = "ERROR: Installation failed: "
TOKEN = "5ec2e7" * 5 + "00"
SECRETS = [
    f"INFO: Fetching first-boot hook from https://192.0.2.5/script?token={TOKEN} ..",
    'INFO: got installation config: {"root_password":{"hashed":"5ec2e7',
    '7 | root-password-hashed = "$y$j9T$salt$5ec2e7/."',
    "root:$6$rounds=9000$salt$5ec2e7",
    f'9 | auth-token = "{TOKEN}"',
]
needs_busybox = pytest.mark.skipif(shutil.which("busybox") is None, reason="needs busybox")


def relayed(directory, files):
    for name, text in files.items():
        (directory / name).write_text(text)
    script = GUEST.joinpath("installer-log.sh").read_text() + "installer_log ."
    return subprocess.check_output(["busybox", "sh", "-c", script], cwd=directory)


@needs_busybox
@pytest.mark.parametrize("line", SECRETS)
def test_the_relay_and_provd_each_remove_secrets(tmp_path, line):
    for text in (relayed(tmp_path, {COMMANDS: line}).decode(), clean_log(line.encode())):
        assert "5ec2e7" not in text
        assert "[removed]" in text


@needs_busybox
def test_the_relay_keeps_the_partition_tables_when_udev_ends(tmp_path):
    table = "0b5e1f6c-7a52-4c4e-9d0e-2f1a3b4c5d6e"
    (tmp_path / "data").mkdir()
    for device in ("b259:0", "b259:1"):
        (tmp_path / "data" / device).write_text(f"S:disk/by-id/nvme\nE:ID_PART_TABLE_UUID={table}\n")
    script = "partition_tables data kept >/dev/null; rm -r data; partition_tables data kept"
    script = GUEST.joinpath("installer-log.sh").read_text() + script
    report = subprocess.check_output(["busybox", "sh", "-c", script], cwd=tmp_path)

    log = parse_log(clean_log(f"{EXITED}\n".encode() + report + relayed(tmp_path, {MAIN: WORKING})))

    assert log.tables == (table,)
    assert "without a message" in log.error


@needs_busybox
def test_a_long_log_keeps_its_start_and_its_error(tmp_path):
    steps = "".join(f"INFO: progress {n / 100:5.1f} % - extracting {n}.deb\n" for n in range(300, 7050))
    noise = ("\0\b" * 900 + "\n") * 500 + "no line end"
    report = relayed(tmp_path, {FETCH: noise, MAIN: f"{WORKING}{steps}{FAILED}full\n", COMMANDS: noise})
    text = clean_log(report)
    assert max(len(report), len(text)) <= LONGEST_LOG
    log = parse_log(text)
    assert log.percent == 70
    assert log.error == "full"
    assert log.files[MAIN].startswith(WORKING)


@pytest.mark.parametrize(
    ("main", "percent", "error", "wrote_nothing"),
    [
        (f"{WORKING}ERROR: something that it survives", 3, "", False),
        (f"{WORKING}INFO: Installation done.", 100, "", False),
        (f"{WORKING}INFO: progress 100.0 % - installation finished\n{FAILED}a\n b", 3, "a b", False),
        (f"{START}{FAILED}no such disk", None, "no such disk", True),
        (f"{START}ERROR: Autoinstaller setup error: \x1b[2J", None, "\\x1b[2J", True),
        (f"{FAILED}the start is cut off", None, "the start is cut off", False),
    ],
)
def test_what_a_log_proves(main, percent, error, wrote_nothing):
    log = parse_log(clean_log(f"==> {MAIN} <==\n{main}\n".encode()))
    assert log.percent == percent
    assert log.error == error
    assert log.wrote_nothing == wrote_nothing


@pytest.mark.parametrize(
    ("main", "left_no_system"),
    [
        (f"{START}{FAILED}no such disk", True),
        (f"{WORKING}{FAILED}unable to create volume group", True),
        (f"{WORKING}INFO: progress  99.0 % - make system bootable\n{FAILED}bootloader setup errors:", False),
        (f"{FAILED}the start is cut off", False),
        (WORKING, False),
    ],
)
def test_only_an_error_before_the_boot_loader_leaves_no_system(main, left_no_system):
    assert parse_log(clean_log(f"==> {MAIN} <==\n{main}\n".encode())).left_no_system == left_no_system


@pytest.mark.parametrize(
    ("main", "failed"), [(WORKING, True), ("INFO: Installation done.", False), ("", False)]
)
def test_an_installer_that_ends_before_it_is_done_has_failed(main, failed):
    assert bool(parse_log(f"{EXITED}\n==> {MAIN} <==\n{main}").error) is failed


NO_ANSWER = "INFO: Fetching answer file via HTTP failed: "
ABORTING = "\nERROR: Aborting: Could not find any answer file!"


@pytest.mark.parametrize(
    ("fetch", "error"),
    [
        (f"{NO_ANSWER}io: Network is unreachable{ABORTING}", "io: Network is unreachable"),
        (f"{NO_ANSWER}http error: 502 Bad Gateway: <p>\n</p>{ABORTING}", "http error: 502 Bad Gateway: <p>"),
        (f"{NO_ANSWER}http://192.0.2.5:404/: timed out{ABORTING}", "http://192.0.2.5:404/: timed out"),
        ("ERROR: Failed to parse the mode file", "Failed to parse the mode file"),
        (f"{NO_ANSWER}no last line yet", ""),
        (f"{NO_ANSWER}http error: 404 Not Found: nothing here{ABORTING}", ""),
        (f"{NO_ANSWER}http://192.0.2.5/answer: status code 404{ABORTING}", ""),
        (f"{NO_ANSWER}started by hand afterwards{ABORTING}\n==> {MAIN} <==\n{WORKING}", ""),
    ],
)
def test_only_the_final_failure_to_get_the_answer_file_is_an_error(fetch: str, error: str) -> None:
    log = parse_log(clean_log(f"==> {FETCH} <==\n{fetch}\n".encode()))
    assert log.error == error
    assert log.lacks_answer == bool(error)
