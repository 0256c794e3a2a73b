"""When Ceph counts as healthy again. The fields are those of `ceph status` in Ceph 16."""

import json

import pytest
import trio

from provd.domain.errors import ProfileFailed
from provd.host_os.ceph.health import STALL_SECONDS, read_status, until_healthy
from provd.system.ssh.ssh_client import Completed


def status(state="active+clean", degraded=0, muted=(), **checks):
    health = {
        code: {"severity": level, "summary": {"message": code}, "muted": code in muted}
        for code, level in checks.items()
    }
    groups = [{"state_name": "active+clean", "count": 8}, {"state_name": state, "count": 1}]
    document = {
        "health": {
            "status": min((checks[code] for code in checks.keys() - muted), default="HEALTH_OK"),
            "checks": health,
        },
        "pgmap": {"num_pgs": 9, "pgs_by_state": groups, "degraded_objects": degraded},
    }
    return Completed(0, json.dumps(document), "")


async def wait(answer):
    async def run(command):
        return answer()

    async def report(message):
        pass

    return await until_healthy(run, report)


@pytest.mark.parametrize(
    ("answer", "problem"),
    [
        (status("active+undersized+degraded"), "1 of 9"),
        (status("stale+active+clean"), "1 of 9"),
        (status(MON_DOWN="HEALTH_WARN"), "MON_DOWN"),
        (status(OSD_HOST_DOWN="HEALTH_WARN"), "OSD_HOST_DOWN"),
        (status(PG_DAMAGED="HEALTH_ERR"), "PG_DAMAGED"),
        (status(OSD_FULL="HEALTH_ERR"), "OSD_FULL"),
        (status(muted=["MON_DOWN"], MON_DOWN="HEALTH_WARN"), "MON_DOWN"),
        (status("active+degraded", muted=["PG_DEGRADED"], PG_DEGRADED="HEALTH_WARN"), "1 of 9"),
        (Completed(124, "", "ceph status did not answer in time"), "did not answer"),
        (Completed(0, "{}", ""), "cannot be read"),
        (Completed(0, "", ""), "cannot be read"),
    ],
)
async def test_only_a_complete_cluster_is_healthy(autojump_clock, answer, problem):
    with pytest.raises(ProfileFailed, match=problem):
        await wait(lambda: answer)


async def test_other_warnings_are_named_and_do_not_hold_it_up():
    answer = status("active+clean+scrubbing", RECENT_CRASH="HEALTH_WARN")
    assert await wait(lambda: answer) == "HEALTH_WARN; RECENT_CRASH"


@pytest.mark.parametrize("code", ["AUTH_INSECURE_SERVICE_TICKETS", "MGR_MODULE_ERROR", "OF_A_LATER_RELEASE"])
@pytest.mark.parametrize("is_muted", [False, True])
async def test_errors_that_no_recovery_ends_are_only_named_unless_muted(autojump_clock, code, is_muted):
    answer = status(muted=[code] if is_muted else [], **{code: "HEALTH_ERR"})

    async def run(command):
        return answer

    assert await wait(lambda: answer) == ("HEALTH_OK" if is_muted else f"HEALTH_ERR; {code}")
    assert (await read_status(run)).other_errors == ([] if is_muted else [code])


async def test_a_long_recovery_may_go_on_while_it_makes_progress(autojump_clock):
    end = trio.current_time() + 3 * STALL_SECONDS

    def answer():
        left = int(end - trio.current_time()) // 600
        return status("active+recovering+degraded", left) if left > 0 else status()

    assert await wait(answer) == "HEALTH_OK"
