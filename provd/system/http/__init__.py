"""The HTTP clients, and the socket and certificate of provd's server. The server is in `provd/web`."""

import sys

# httpx would import its command line, with rich and pygments: 5 MiB.
sys.modules.setdefault("httpx._main", None)  # type: ignore[arg-type]  # None blocks an import
