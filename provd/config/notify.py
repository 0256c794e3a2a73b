"""The targets under `notify`, and the `heartbeat`, in provisioning.yaml."""

from collections.abc import Iterator
from pathlib import Path
from typing import Annotated

from attrs import evolve, frozen

from provd.config.fields import webhook_url
from provd.domain.errors import Problem
from provd.domain.notifications import Topic
from provd.domain.text.secrets import Secret


@frozen(kw_only=True)
class NotifyTarget:
    """Someone who is notified: people by an apprise URL, or a program by a signed webhook."""

    url: Secret | None = None
    """An apprise URL, like `ntfys://ntfy.sh/TOPIC`. It contains secrets."""
    url_file: Path | None = None
    """A file that has the URL instead."""
    webhook: Annotated[Secret, webhook_url] | None = None
    """The URL of a program that gets JSON, instead of `url`. It may contain a token."""
    secret: Secret | None = None
    """The key that signs requests to `webhook`. A webhook requires it: here, in `secret_file`, or as the
    systemd credential `notify-NAME`.
    """
    secret_file: Path | None = None
    """A file that has this key instead."""
    events: tuple[Topic, ...] = tuple(Topic)
    """The topics that the target gets. Not set: all."""

    def validation_errors(self) -> Iterator[Problem]:
        """Yield the key and reason for conflicting options: a webhook with a URL, or a secret without one."""
        if self.webhook is not None and (self.url or self.url_file):
            yield ("webhook",), "and url cannot be combined: use two targets"
        if self.webhook is None and (self.secret or self.secret_file):
            yield ("secret",), "is only for a webhook"

    def relative_to(self, directory: Path) -> NotifyTarget:
        """Return a copy in which the paths of the URL and secret files are resolved against `directory`."""
        return evolve(
            self,
            url_file=self.url_file and directory / self.url_file,
            secret_file=self.secret_file and directory / self.secret_file,
        )


@frozen(kw_only=True)
class HeartbeatSection:
    """The section `heartbeat`: a URL by which an outside monitor sees that provd works."""

    url: Annotated[Secret, webhook_url] | None = None
    """The URL of a monitor like Healthchecks, which provd calls every five minutes while it can work."""
