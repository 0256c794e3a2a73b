"""What the live system concludes from nvme, hdparm and smartctl. Shell functions replace these programs."""

import shutil
import subprocess

import pytest

from provd.baremetal.live_system.system import GUEST

BUSYBOX = shutil.which("busybox")
pytestmark = pytest.mark.skipif(BUSYBOX is None, reason="needs busybox-static")

PROGRAMS = r"""
sleep() { sstat=$final; }
smartctl() {
    echo "${verdict-SMART overall-health self-assessment test result: PASSED}"
    echo "197 Current_Pending_Sector 0x0012 100 100 000 Old_age Always - $pending"
    return $status
}
hdparm() { [ $1 = -N ] && echo " max sectors   = $hpa" || printf '\tReal max sectors: %s\n' $dco; }
nvme() {
    case $1 in
        id-ctrl) printf 'oacs      : 0x5e\nsanicap   : %s\nnn        : 32\n' $sanicap ;;
        id-ns) printf 'flbas   : %s\ndps     : 0\n' $format ;;
        list-ns) echo '[   0]:0x1'; [ "$3$detached" != --allyes ] || echo '[   1]:0x2' ;;
        sanitize-log) echo "Sanitize Status                        (SSTAT) :  ${sstat:-0x2}" ;;
        *) shift 2; echo "$*" ;;
    esac
}
"""


def output(command, **variables):
    functions = "".join(GUEST.joinpath(name).read_text() for name in ("nvme.sh", "drive-checks.sh"))
    environ = {name: str(value) for name, value in variables.items()}
    script = functions + PROGRAMS + command
    return subprocess.check_output([BUSYBOX, "sh", "-c", script], env=environ, text=True).strip()


@pytest.mark.parametrize(
    ("status", "pending", "fails"),
    [(0, 0, False), (4 | 32 | 64, 0, False), (8, 0, True), (16, 0, True), (128, 0, True), (0, 8, True)],
)
def test_only_present_smart_problems_fail_a_disk(status, pending, fails):
    assert bool(output("health_problem x", status=status, pending=pending)) is fails


@pytest.mark.parametrize(
    ("hpa", "dco", "found"),
    [
        ("900/1000, HPA is enabled", 1000, "a host protected area of 100 sectors"),
        ("900/1000, ACCESSIBLE MAX ADDRESS enabled", "", "a host protected area of 100 sectors"),
        ("1000/1000, HPA is disabled", 1200, "a device configuration overlay of 200 sectors"),
        ("1000/1000, HPA is disabled", 1, ""),
        ("1000/1000, HPA is disabled", "", ""),
        ("3907029168/3907029168, HPA is disabled", 2**64 - 2**32 + 3907029168, ""),
        ("1000/1(1000?), HPA setting seems invalid", 1000, "unknown"),
        ("", "", "unknown"),
    ],
)
def test_hidden_areas(hpa, dco, found):
    assert output("hidden_area x || echo unknown", hpa=hpa, dco=dco) == found


@pytest.mark.parametrize(("flbas", "index"), [("0", 0), ("0x4", 4), ("0x21", 17)])
def test_a_format_keeps_the_sector_size(flbas, index):
    assert f"--lbaf={index} " in output("format_nvme x check && format_nvme x", format=flbas)


@pytest.mark.parametrize(
    ("sanicap", "final", "lines"),
    [
        ("0x60000003", "0x101", ["--ause --sanact=2"]),
        ("0x1", "0x101", ["--ause --sanact=4"]),
        ("0x2", "0x3", ["--ause --sanact=2", "--sanact=1", "no"]),
        ("0", "", ["no"]),
    ],
)
def test_sanitize_waits_for_its_result(sanicap, final, lines):
    command = "sanitize_nvme x check && sanitize_nvme x || echo no"
    assert output(command, sanicap=sanicap, final=final).splitlines() == lines


@pytest.mark.parametrize("method", ["sanitize_nvme", "format_nvme"])
def test_a_drive_with_a_detached_namespace_does_not_erase_itself(method):
    assert output(f"{method} x check || echo no", sanicap="0x3", format="0", detached="yes") == "no"


@pytest.mark.parametrize("method", ["sanitize_nvme", "format_nvme"])
def test_an_empty_field_of_a_drive_is_not_zero(method):
    assert output(f"{method} x check || echo no", sanicap="", format="") == "no"


@pytest.mark.parametrize(
    ("status", "verdict", "found"),
    [
        (1, "Unknown USB bridge", "unknown"),
        (2, "", "unknown"),
        (0, "", "unknown"),
        (4, "SMART Health Status: OK", ""),
    ],
)
def test_a_drive_without_a_verdict_is_neither_healthy_nor_failing(status, verdict, found):
    assert output("health_problem x || echo unknown", status=status, verdict=verdict, pending=0) == found
