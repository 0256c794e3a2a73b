"""`python -m deploy.lab.vm_lab.iso check|run DIRECTORY OPTION...`, for `deploy/try --iso`.

`check` only checks the options and this computer. Relative paths begin at DIRECTORY.
"""

import os
import secrets
import signal
import sys
from pathlib import Path

import trio
from attrs import define

from deploy.lab.vm_lab.iso import evidence, judge
from deploy.lab.vm_lab.iso.errors import EXPECTED, Failed, cause_of
from deploy.lab.vm_lab.iso.lab import open_iso_lab
from deploy.lab.vm_lab.iso.options import BootMode, Options, parse_options
from deploy.lab.vm_lab.iso.requirements import check_computer, has_kvm
from deploy.lab.vm_lab.iso.state import open_state
from deploy.lab.vm_lab.iso.timeline import Timeline, duration
from deploy.lab.vm_lab.iso.trial import Trial

INTERRUPTED = 130
EMULATION_WARNING = """\
Warning: no guest starts with KVM on this computer, so the machines are emulated.
Expect 40 minutes or more for each installation.
With `sudo PROVD_STATE_DIR=DIRECTORY deploy/try …`, a later run continues with the next step."""
LIVE_SYSTEM_STATES = ("inspection", "pxe_booted")
ISO_STATES = (*LIVE_SYSTEM_STATES, "installing", "installed")
"""A damaged ISO fails in one of these."""


@define
class Result:
    status: int = INTERRUPTED
    steps: trio.CancelScope | None = None
    """Set while the steps run. A signal then ends only them, so that their evidence is saved."""


def main() -> int:
    action, start, *arguments = sys.argv[1:]
    options = parse_options(arguments, os.environ, Path(start))
    result = Result()
    try:
        if action == "check":
            check_computer(options)
            result.status = 0
        else:
            trio.run(_run_until_signal, options, result)
    except* EXPECTED as group:
        print(f"deploy/try: {cause_of(group)}", file=sys.stderr)
        result.status = 1
    return result.status


async def _run_until_signal(options: Options, result: Result) -> None:
    with trio.open_signal_receiver(signal.SIGINT, signal.SIGTERM, signal.SIGHUP) as signals:
        async with trio.open_nursery() as nursery:

            async def run_and_end() -> None:
                await _run(options, result)
                nursery.cancel_scope.cancel(reason="done")

            nursery.start_soon(run_and_end)
            async for _ in signals:
                (result.steps or nursery.cancel_scope).cancel(reason="interrupted")


async def _run(options: Options, result: Result) -> None:
    timeline = Timeline()
    token = os.environ.get("PROVD_API_TOKEN") or f"provd_{secrets.token_urlsafe(32)}"
    with open_state(options) as state:
        kvm = await has_kvm()
        timeline.say("The machines use KVM." if kvm else EMULATION_WARNING)
        async with open_iso_lab(state, options.port, token, has_kvm=kvm) as lab:
            trial = Trial(options=options, state=state, lab=lab, timeline=timeline, has_kvm=kvm)
            await conclude(trial, result)
            if result.status != INTERRUPTED and not options.once and lab.provd.is_running:
                await _invite(trial)
                await trio.sleep_forever()


async def conclude(trial: Trial, result: Result) -> None:
    """Run the trial, print provd's report and the verdict, keep the evidence, and set the exit status."""
    timeline = trial.timeline
    started = trio.current_time()
    verdict: list[str] = []
    try:
        with trio.CancelScope() as result.steps:
            steps = await trial.run()
            image = trial.state.progress.image
            assert image is not None
            verdict = [f"PASSED with {image.name}, after {duration(trio.current_time() - started)}:", *steps]
            result.status = 0
    except* EXPECTED as group:
        verdict = _describe_failure(trial, cause_of(group))
        timeline.leave("failed")
        result.status = 1
    finally:
        result.steps = None
    if result.status == INTERRUPTED:
        verdict = [f"INTERRUPTED {_place(timeline)}. Another Ctrl-C ends without the remaining evidence."]
        timeline.leave("interrupted")
    else:
        await _print_report(trial)
    timeline.say("\n".join(["", *verdict, *trial.warnings.summary]))
    if result.status != 0 or trial.options.evidence:
        await evidence.collect(trial.lab, timeline, trial.options.evidence)


async def _print_report(trial: Trial) -> None:
    try:
        report = await trial.lab.provd.provd("report", "--public")
        trial.timeline.say(f"\n$ provd report --public\n{report.strip()}")
    except EXPECTED as error:
        trial.timeline.say(f"\nThere is no report: {error}")


def _place(timeline: Timeline) -> str:
    state = f", in the state {timeline.state}" if timeline.state else ""
    return f'at the step "{timeline.step}"{state}'


def _describe_failure(trial: Trial, cause: str) -> list[str]:
    options = trial.options
    progress = trial.state.progress
    state = trial.timeline.state
    lines = [f"FAILED {_place(trial.timeline)}:", cause]
    started = [machine for machine in trial.lab.machines if machine.process]
    try:  # Whatever has failed first, a changed disk must not stay unnoticed.
        judge.check_data_disks([trial.lab.node(machine) for machine in started])
    except Failed as error:
        if str(error) != cause:
            lines.append(str(error))
    if damage := next(filter(None, (machine.iso_damage for machine in started)), None):
        return [lines[0], f"The ISO is damaged, so get it again. {damage}", *lines[1:]]
    is_unproven = isinstance(options.source, Path) and options.sha256 is None and not progress.passed
    if progress.image is not None and is_unproven and state in ISO_STATES:
        lines.append(
            f"The ISO may be damaged. Compare its SHA-256 with the published one: {progress.image.sha256}"
        )
    if state in LIVE_SYSTEM_STATES and options.boot_mode is BootMode.AUTO:
        lines.append("To boot without provd's live system, add --boot-mode original.")
    if progress.has_unfinished_step:
        lines.append("The same command begins this step again.")
    return lines


async def _invite(trial: Trial) -> None:
    lab = trial.lab
    say = trial.timeline.say
    say(f"\n  Dashboard, with a one-time sign-in link: {await lab.provd.sign_in_link()}")
    for machine in lab.machines:
        if machine.on:
            login = f"root, with the password {lab.login.passwords[machine.address]}"
            say(f"  Proxmox VE on {machine.name}: {lab.proxmox_urls[machine.name]} ({login})")
    say("  Ctrl-C stops everything.")


if __name__ == "__main__":
    sys.exit(main())
