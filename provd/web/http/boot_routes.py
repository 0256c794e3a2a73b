"""The OpenAPI operations of the five routes that a machine calls during a rebuild.

Their handlers are in `web/baremetal/boot.py`. They parse untrusted bodies themselves, and have no signature
from which `openapi.py` could write this.
"""

from typing import Any

Schema = dict[str, Any]

TAG = "boot"
_MAC = {
    "name": "mac",
    "in": "path",
    "required": True,
    "schema": {
        "type": "string",
        "pattern": "^[0-9A-Fa-f]{2}([:-][0-9A-Fa-f]{2}){5}$",
        "examples": ["52:54:00:12:34:56"],
    },
}
_HOST = {"name": "host_id", "in": "path", "required": True, "schema": {"type": "integer", "minimum": 1}}
_TOKEN = {
    "name": "token",
    "in": "query",
    "description": "The machine's token for this rebuild. It can also be a bearer token.",
    "schema": {"type": "string", "format": "password"},
}
PROBLEM_REFERENCE = {"$ref": "#/components/schemas/Problem"}
_REFUSAL = {
    "description": "provd has nothing for this machine. A URL that matches no route gets a problem instead.",
    "content": {
        "text/plain": {"schema": {"type": "string"}},
        "application/problem+json": {"schema": PROBLEM_REFERENCE},
    },
}


def _operation(
    name: str, summary: str, description: str, media: str, *parameters: Schema, body: str = ""
) -> Schema:
    """Return an operation that responds with text of the type `media`. `body` describes its JSON body."""
    content = {"application/json": {"schema": {"type": "object", "description": body}}}
    return {
        "operationId": name,
        "tags": [TAG],
        "summary": summary,
        "description": f"{description} It takes no API token. Each refusal is the same status 404.",
        "security": [],
        "parameters": list(parameters),
        **({"requestBody": {"required": True, "content": content}} if body else {}),
        "responses": {
            "200": {"description": "OK", "content": {media: {"schema": {"type": "string"}}}},
            "404": _REFUSAL,
            "default": {"$ref": "#/components/responses/Problem"},
        },
    }


PATHS: dict[str, Schema] = {
    "/ipxe/{mac}": {
        "get": _operation(
            "get_boot_script",
            "Get the iPXE script of a machine",
            "It starts the installer only in the states `pxe_ready` and `pxe_booted`. "
            "The first request leads "
            "to `pxe_booted`. Otherwise it boots the local disk.",
            "text/plain",
            _MAC,
        )
    },
    "/api/boot/answer": {
        "post": _operation(
            "get_answer_file",
            "Get the answer file for the Proxmox installer",
            "provd verifies the machine, and stores the state `installing` before it responds.",
            "application/toml",
            body="The system information of the installer.",
        )
    },
    "/api/hosts/{host_id}/first-boot-script": {
        "get": _operation(
            "get_first_boot_script",
            "Get the script for the first boot",
            "It adds the temporary SSH key. Only the installer that has just got the answer file gets it.",
            "text/x-shellscript",
            _HOST,
            _TOKEN,
        )
    },
    "/api/hosts/{host_id}/installed": {
        "post": _operation(
            "report_installed",
            "Report the end of the installation",
            "This is the webhook of the installer. It leads to the state `installed`.",
            "text/plain",
            _HOST,
            _TOKEN,
            body="The installer's report, with the SSH host keys.",
        )
    },
    "/api/hosts/{host_id}/phone-home": {
        "post": _operation(
            "phone_home",
            "Report the first boot of the new system",
            "It leads to the state `first_boot`. provd then logs in with the temporary SSH key.",
            "text/plain",
            _HOST,
            _TOKEN,
            body="The report of the first-boot script.",
        )
    },
}
