"""Sends one message with apprise, or prints the errors and exits with 1. `apprise_client.py` runs this file.

apprise needs 40 MB of memory and a second to start, which the daemon should not spend for a rare message.
The message comes from standard input, because other users can read the arguments of a process.
"""

import json
import logging
import os
import resource
import ssl
import sys

lazy from apprise import Apprise, LogCapture, OverflowMode

SHORT_MESSAGE = 1000
"""A service with a lower limit, such as SMS, gets only the beginning. It may charge for each part."""
MOST_MEMORY = 256 << 20
"""apprise reads a reply of any size."""


def main() -> None:
    """Read a JSON message with its URL from standard input and send it with apprise.

    Exit with the error if that fails. A URL alone is only checked.
    """
    # apprise uses requests, which would trust its own list of authorities instead of the system's.
    system = ssl.get_default_verify_paths()
    if authorities := system.cafile or system.capath:
        os.environ.setdefault("REQUESTS_CA_BUNDLE", authorities)
    # As `system_context` does. apprise's libraries create their own contexts, with the flag from here.
    for module in ("ssl", "_ssl"):
        vars(sys.modules[module])["VERIFY_X509_STRICT"] = 0
    message = json.load(sys.stdin)
    resource.setrlimit(resource.RLIMIT_DATA, (MOST_MEMORY, MOST_MEMORY))
    services = Apprise()
    with LogCapture(level=logging.WARNING, fmt="%(message)s") as log:  # type: ignore[no-untyped-call]
        if not services.add(url := message.pop("url")):
            reason = log.getvalue().partition("\n")[0].rstrip(".")
            sys.exit(f"apprise cannot use this URL: {reason}. See https://appriseit.com/services/")
        # By default, apprise sends a message that is too long, and the service refuses it.
        for service in services.find():
            if service.overflow_mode == OverflowMode.UPSTREAM and "overflow=" not in url:
                is_short = service.body_maxlen < SHORT_MESSAGE
                service.overflow_mode = OverflowMode.TRUNCATE if is_short else OverflowMode.SPLIT
        if message and not services.notify(**message):
            sys.exit(log.getvalue().strip() or "the service did not accept the message")


if __name__ == "__main__":
    main()
