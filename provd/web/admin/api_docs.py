"""The documentation of the API, for people and programs, generated from the code that serves the API."""

import json
import shlex
from collections import defaultdict
from collections.abc import Mapping, Sequence
from typing import Any
from urllib.parse import urlsplit

import trio
from attrs import frozen
from quart import Blueprint, Quart, Response

from provd import __version__
from provd.web.http.endpoints import endpoint
from provd.web.rendering import Pages, environment
lazy from provd.web.http.openapi import document  # loads the parser of Python only if it is needed

Schema = Mapping[str, Any]


@frozen
class Documentation:
    """The API's documentation, as an OpenAPI document and as HTML."""

    openapi: Schema
    html: str


def blueprint(app: Quart, pages: Pages, url: str) -> Blueprint:
    """Return the routes of the API's documentation: `/api/openapi.json` and the page `/api/docs`."""
    routes = Blueprint("api_docs", __name__)
    written: list[Documentation] = []

    async def documentation() -> Documentation:
        """Return the documentation. The first request generates it, in a thread, as that takes a while."""
        if not written:
            written.append(await trio.to_thread.run_sync(generate_documentation, app, url))
        return written[0]

    @routes.get("/api/openapi.json")
    @endpoint
    async def show_openapi() -> Mapping[str, object]:
        """Download this documentation as an OpenAPI 3.1 document."""
        return (await documentation()).openapi

    @routes.get("/api/docs")
    async def show_page() -> Response:
        server = urlsplit(url)
        address = server.netloc + ("" if server.port else ":443")
        return pages.open("service/api-docs.html").draw(
            reference=(await documentation()).html,
            https_address=address if server.scheme == "https" else None,
        )

    return routes


def generate_documentation(app: Quart, url: str) -> Documentation:
    """Generate the OpenAPI document of `app`, and the HTML reference with curl examples for `url`."""
    openapi = document(app, __version__)
    schemas = openapi["components"]["schemas"]
    groups: dict[str, list[Schema]] = defaultdict(list)
    for path, methods in openapi["paths"].items():
        for method, operation in methods.items():
            command = curl(url + path, method.upper(), operation, schemas)
            shown = {**operation, "method": method.upper(), "path": path, "curl": command}
            groups[operation["tags"][0]].append(shown)
    template = environment().get_template("service/api-reference.html")
    return Documentation(openapi, template.render(groups=sorted(groups.items()), types=schemas))


def curl(url: str, method: str, operation: Schema, schemas: Mapping[str, Schema]) -> str:
    """Return an example curl command for an API operation, with everything that it requires."""
    words = ["curl"] + ([] if method == "GET" else ["-X", method])
    if operation["security"]:
        words += ["-H", "Authorization: Bearer TOKEN"]
    for parameter in operation["parameters"]:
        value = str(example(parameter["schema"], schemas))
        if parameter["in"] == "path":
            url = url.replace(f"{{{parameter['name']}}}", value)
        elif parameter.get("required"):
            words += ["-H", f"{parameter['name']}: {value}"]
    body = operation.get("requestBody", {"required": False})
    if body["required"]:
        media, content = next(iter(body["content"].items()))
        if media == "application/json":
            words += ["--json", json.dumps(example(content["schema"], schemas), ensure_ascii=False)]
        else:
            words += ["-H", f"Content-Type: {media}", "--data-binary", "@FILE"]
    return shlex.join([*words, url])


def example(schema: Schema, schemas: Mapping[str, Schema]) -> object:
    """Return a minimal example value for a JSON schema. Objects get only their required properties."""
    if "$ref" in schema:
        return example(schemas[schema["$ref"].rpartition("/")[2]], schemas)
    if "anyOf" in schema:
        return example(schema["anyOf"][0], schemas)
    for values in ("examples", "enum"):
        if values in schema:
            return schema[values][0]
    match schema.get("type"):
        case "object":
            required: Sequence[str] = schema.get("required", ())
            return {name: example(schema["properties"][name], schemas) for name in required}
        case "array":
            return [example(schema["items"], schemas)]
        case "integer" | "number":
            return 1
        case "boolean":
            return True
    return "…"
