"""Makes new hosts like the existing nodes: their domain, time zone and repositories become the defaults."""

from collections.abc import Mapping
from contextlib import suppress

from provd.admin.settings.settings import DEFAULT_TYPE_KEY, Settings
from provd.domain.errors import Invalid
from provd.domain.provisioning.layout import Layout
from provd.domain.provisioning.profile import Repositories


async def propose_defaults(
    settings: Settings, layout: Layout | None, repositories: Repositories | None, by: str
) -> None:
    """Save an imported node's domain, time zone and repositories as the defaults for new hosts.

    What a file or an administrator has set stays. Raises `Refused`.
    """
    if layout is not None:
        values = {"install.domain": layout.domain, "install.timezone": layout.timezone}
        await settings.propose({key: value for key, value in values.items() if value}, by=by)
    default = settings.stored.get(DEFAULT_TYPE_KEY)
    if repositories is None or not isinstance(default, Mapping) or settings.file_of(DEFAULT_TYPE_KEY):
        return
    profile = default.get("profile") or {}
    if "repositories" not in profile and "subscription_key" not in profile:
        changed = {**default, "profile": {**profile, "repositories": str(repositories)}}
        with suppress(Invalid):  # A type that cannot work has its own alert.
            await settings.change({DEFAULT_TYPE_KEY: changed}, by=by)
