"""The interface that a script observes: statuses, exit codes, and the fields of real responses.

It runs on the snapshot `data`: host 1 is ready, 2 has failed, 3 has all options, and 4 waits for its machine.
"""

import json
from contextlib import suppress

import httpx

IMAGE = "proxmox-ve_9.2-1"

REQUESTS = (
    "POST /api/cluster",
    "POST /api/doctor",
    *(
        f"GET /api/{path}"
        for path in ("hosts", "operations", "activity", "sightings", "server-types", "readiness")
    ),
    *(f"GET /api/{path}" for path in ("cluster", "doctor", "images", "images/uploads", "hosts/99")),
    *(f"GET /api/hosts/1/{path}" for path in ("standing", "trail", "lateness", "answer")),
    *(f"GET /api/operations/2/{path}" for path in ("standing", "log.txt")),
    "GET /healthz",
    "POST /api/hosts/2/rebuild?dry_run=true",
    "POST /api/hosts/3/rebuild",
    "POST /api/hosts/2/wake",
    "POST /api/hosts",
    "DELETE /api/hosts/4",
)
FIRST_COMMANDS = (
    "rehearse nuc2 --json",
    "cluster check --json",
    "doctor --no-probe --json",
    "cluster forget pve2",
    "token create script",
    "token list",
    "token revoke script",
    "image list",
    f"image verify {IMAGE}",
    f"image default {IMAGE}",
    "image verify unknown",
    "image remove unknown",
    "sign-in",
    "check-config",
)
"""provd 0.1 also ran them while the daemon was stopped."""
COMMANDS = (
    *(
        f"{words} -o json"
        for words in ("status", "host list", "host show nuc1", "host hardware nuc1", "export")
    ),
    *(f"{subject} list -o json" for subject in ("operation", "machine", "image", "token", "session")),
    *(
        f"{words} -o json"
        for words in ("operation show 2", "preflight nuc3", "cluster check", "doctor --no-probe")
    ),
    "export -o ansible",
    "host add 02:00:00:00:01:07 --type nuc -o json",
    "host rebuild nuc2",
    "host rebuild nuc2 --yes -o json",
    "operation cancel nuc2 --yes -o json",
    "host show unknown",
)


async def observe(world, run, *, first_release):
    """`run` returns the exit code and the output of a command. This stops the daemon."""
    found = set()
    for request in REQUESTS:
        if first_release or not request.endswith(("/standing", "/wake")):
            response = await world.client.request(*request.split())
            found |= {f"{request}: status {response.status_code}", *shape_of(request, response.text)}
    async with world.client.stream("GET", "/events?after=0") as stream:
        chunks = stream.aiter_text()
        text = ""
        while not text.partition("data: ")[2].count("\n"):
            text += await anext(chunks)
        frame = dict(line.split(": ", 1) for line in text.split("\n\n")[1].splitlines())
        found |= shape_of(f"GET /events {frame['event']}", frame["data"])

        async def commands(prefix, lines):
            for line in lines:
                status, out = await run(*line.split())
                found.update(shape_of(f"{prefix} {line}", out))
                if not line.startswith("doctor"):  # Its result depends on this machine.
                    found.add(f"{prefix} {line}: exit code {status}")

        await commands("provd", () if first_release else COMMANDS)
        await world.stop()
        with suppress(httpx.TransportError):
            async for _ in chunks:
                pass
    await commands("stopped: provd", FIRST_COMMANDS if first_release else ["host list"])
    return found


def shape_of(name, text):
    try:
        return set(shape(f"{name} ", json.loads(text)))
    except ValueError:
        return set()


def shape(name, value):
    """A line with the type of each field. Only the presence of a field without a value is known."""
    if isinstance(value, dict):
        for key, inner in value.items():
            yield from shape(f"{name}.{key}", inner)
    elif isinstance(value, list):
        for inner in value:
            yield from shape(f"{name}[]", inner)
    types = {dict: "object", list: "array", str: "string", bool: "boolean", int: "number", float: "number"}
    yield f"{name}: {types.get(type(value), 'any')}"
