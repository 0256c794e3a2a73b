"""What only the files may have, because it reads files or runs programs on provd's machine."""

from collections.abc import Iterator, Mapping

from provd.config.notify import NotifyTarget
from provd.config.server_types import ServerType
from provd.domain.errors import Invalid, Problem
from provd.domain.machines.power import Commands, host_driver_errors
from provd.notifications import webhook
from provd.settings.keys import NOTIFY, SERVER_TYPES


def server_type_errors(types: Mapping[str, ServerType]) -> Iterator[Problem]:
    for key, server_type in types.items():
        for number, driver in enumerate(server_type.power):
            here = (SERVER_TYPES, key, "power", number)
            if isinstance(driver, Commands):
                yield (*here, "driver"), "runs programs, which is only possible in server-types.yaml"
            else:
                yield from (((*here, *path), reason) for path, reason in host_driver_errors(driver))


def target_errors(name: str, target: NotifyTarget) -> Iterator[Problem]:
    here = (NOTIFY, name)
    for key in ("url_file", "secret_file"):
        if getattr(target, key) is not None:
            yield (*here, key), "is only possible in provisioning.yaml"
    if target.webhook is None:
        if target.url is None:
            yield (*here, "url"), "is missing"
    elif target.secret is None:
        yield (*here, "secret"), "is missing"
    else:
        try:
            webhook.parse_key(target.secret)
        except Invalid as exc:
            yield (*here, "secret"), str(exc)
