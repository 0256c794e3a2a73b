"""The preview of a host's answer file in the API and on its page."""

from collections.abc import Sequence
from typing import Literal, TypedDict

from quart import Blueprint, Response

from provd.baremetal.images.installer_mode import version_of
from provd.baremetal.installer.answer import ASSUMED_RELEASE
from provd.baremetal.installer.answer_preview import disks_of, is_reported, preview_answer
from provd.baremetal.installer.answer_server import answer_server
from provd.baremetal.installer.plan import plan_or_reason
from provd.baremetal.installer.sizes import with_fitted_sizes
from provd.domain.failures import NoPlan
from provd.domain.hosts import HostId
from provd.domain.text import wording
from provd.parts import Parts
from provd.store import images
from provd.store.baremetal import hardware
from provd.web.http.endpoints import endpoint
from provd.web.rendering import fragment, wants_fragment


class AnswerView(TypedDict):
    toml: str
    """The answer file without the password hash. Empty if `problem` has the reason."""
    release: str
    machine: Literal["reported", "assumed"]
    """Whether the hardware is known."""
    wrong: Sequence[str]
    """Errors that the installer would report."""
    problem: str


def blueprint(parts: Parts) -> Blueprint:
    """Return the API route that previews a host's answer file."""
    routes = Blueprint("answer", __name__)

    @routes.get("/api/hosts/<id:host_id>/answer")
    @endpoint
    async def show_answer(host_id: HostId) -> AnswerView | Response:
        """Preview the answer file for the installer."""
        answer = answer_view(parts, host_id)
        return fragment("hosts/answer-preview.html", answer=answer) if wants_fragment() else answer

    return routes


def answer_view(parts: Parts, host_id: HostId) -> AnswerView:
    """Return a preview of the answer file that the Proxmox installer would get for this host.

    The password hash is masked. If there can be no answer file, `problem` says why.
    """
    host = parts.app_state.host(host_id)
    reported = parts.store.read(lambda db: hardware.get(db, host_id))
    known = reported.hardware if reported is not None else None
    image = parts.store.read(lambda db: images.default(db, parts.server_types.product_of(host)))
    # The release on another web server is unknown. It may still be the last reported one.
    if image is not None and not parts.config.proxmox.installer_url:
        release = version_of(image.release)
    else:
        release = known.installer if known is not None else ASSUMED_RELEASE
    plan = plan_or_reason(parts.config, parts.server_types.of(host), host)
    if isinstance(plan, NoPlan):
        return {"toml": "", "release": "", "machine": "assumed", "wrong": [], "problem": plan.reason}
    plan = with_fitted_sizes(plan, host.layout, parts.server_types.of(host), disks_of(plan, known))
    server = answer_server(parts.config)
    preview = preview_answer(host, plan, known, release, server.url, server.fingerprint)
    return {
        "toml": preview.masked,
        "release": wording.release(release),
        "machine": "reported" if is_reported(host, plan, known) else "assumed",
        "wrong": list(preview.wrong),
        "problem": "" if preview.masked else preview.wrong[0],
    }
