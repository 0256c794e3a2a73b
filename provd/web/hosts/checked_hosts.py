"""The checks of several hosts before provd erases all of them."""

from collections.abc import Iterator, Sequence
from typing import Literal

from quart import Response

from provd.domain.checks import Result
from provd.provisioning.preflight.facts import RebuildFacts
from provd.provisioning.preflight.plan import (
    OperationPlanView,
    PlanChoiceView,
    PreflightCheckView,
    choice,
    guest_consents,
    merged_plan,
    merged_sections,
    untested_consents,
)
from provd.provisioning.preflight.run import PreflightReport
from provd.provisioning.preflight.view import PreflightView, password_section, report_view
from provd.web.rendering import fragment, wants_fragment

SUBSCRIPTION = choice(
    "subscription",
    "Do you have a Proxmox subscription? If not, the nodes get the repository no-subscription.",
)
KEEP_PASSWORDS = choice(
    "keep_root_password", "Keep the root passwords that provd has not installed?", value=True, default=True
)


class CheckedHosts(OperationPlanView):
    hosts: Sequence[PreflightView]
    whole_cluster: str | None
    """The name of the cluster, if these are all its hosts. A person types it to confirm."""


def checked_hosts(
    found: Sequence[tuple[PreflightReport, RebuildFacts]],
    *,
    whole_cluster: str | None,
    verb: Literal["create", "renew"],
) -> CheckedHosts | Response:
    """Return the preflight results of several hosts that are to be erased, as JSON or as a form for pages.

    In the form, the user confirms by typing the name of the whole cluster, or else `verb`.
    """
    checked = [report_view(*pair) for pair in found]
    if wants_fragment():
        confirm = whole_cluster or verb
        button = f"{verb} the cluster"
        return fragment("hosts/checked-hosts.html", checked=checked, confirm=confirm, button=button)
    by_host = {view["hostname"]: view for view in checked}

    def choices_of_rollout(checks: Sequence[PreflightCheckView]) -> Iterator[PlanChoiceView]:
        yield KEEP_PASSWORDS
        yield from guest_consents(checks, "restart_guests")
        yield from untested_consents(check for report, _ in found for check in report.checks)

    if verb == "create":
        plan = merged_plan(by_host, "All hosts can be installed.")
        plan |= {
            "choices": [] if plan["verdict"] is Result.BLOCKED else [SUBSCRIPTION],
            "changes": {"Create": ["The first host creates the cluster. The others join it."]},
            "question": f"Create the cluster {whole_cluster}?",
        }
    else:
        passwords = {name: password_section(view["root_password"]) for name, view in by_host.items()}
        happens = "One node at a time leaves the cluster, is installed, and joins it again."
        plan = merged_plan(by_host, "All nodes can be rebuilt.", choices_of_rollout)
        plan |= {
            "changes": {"Rebuild": [happens], **merged_sections(passwords)},
            "question": "Rebuild them in this order?",
        }
    disks = (f"{', '.join(view['disks']) or 'the disk'} of {name}" for name, view in by_host.items())
    plan |= {"effect": f"This erases {'; '.join(disks)}.", "typed_name": whole_cluster}
    return {**plan, "hosts": checked, "whole_cluster": whole_cluster}
