"""The interface that the code declares, as one line per promise. Additions only add lines."""

import click

from provd.cli import errors
from provd.cli.commands import provd
from provd.config.provisioning import Config
from provd.config.server_types import ServerTypesFile
from provd.domain.activity import Event
from provd.web.app import create_app
from provd.web.http.openapi import Schemas, document
from provd.web.http.request_security import class_of
from provd.web.monitoring.metrics import Metrics


def declared(parts):
    app = create_app(parts)
    yield from routes(app)
    yield from api(document(app, ""))
    yield from (f"event {event}" for event in Event)
    for metric in Metrics(parts).collect():
        yield f"metric {metric.name}: {metric.type}"
        yield from (
            f"metric {sample.name}: label {label}" for sample in metric.samples for label in sample.labels
        )
        # A metric has no samples while it has no subject.
        yield from (f"metric {metric.name}: label {label}" for label in metric._labelnames)
    yield from command("command provd", provd)
    for name, value in vars(errors).items():
        if isinstance(code := getattr(value, "exit_code", value), int):
            yield f"exit code {name}: {code}"
    for name, kind in (("provisioning.yaml", Config), ("server-types.yaml", ServerTypesFile)):
        schemas = FileSchemas()
        yield from fields(f"file {name} ", schemas.of(kind), is_input=True, inline=schemas.components)


class FileSchemas(Schemas):
    def of(self, kind):
        try:
            return super().of(kind)
        except TypeError:  # The API has no such type.
            return {}


def routes(app):
    for rule in app.url_map.iter_rules():
        route = class_of(rule.rule)
        for method in rule.methods - {"HEAD", "OPTIONS"}:
            role = route.read if method == "GET" else route.write
            yield f"route {method} {rule.rule}: {role if route.plane == 'operator' else route.plane}"


def api(openapi):
    for path, methods in openapi["paths"].items():
        for method, operation in methods.items():
            name = f"api {method.upper()} {path}"
            yield f"{name}: {operation['operationId']}"
            for parameter in operation["parameters"]:
                if parameter["in"] != "path":
                    yield from fields(f"{name} {parameter['name']}", parameter["schema"], is_input=True)
                    if parameter.get("required"):
                        yield f"{name}: requires {parameter['name']}"
            for status, body in {"body": operation.get("requestBody", {}), **operation["responses"]}.items():
                if status == "204":
                    yield f"{name} {status}"
                for media, content in body.get("content", {}).items():
                    yield f"{name} {status}: {media}"
                    if content.get("schema"):
                        yield from fields(f"{name} {status}", content["schema"], is_input=status == "body")
    for name, schema in openapi["components"]["schemas"].items():
        yield from fields(f"type {name}", schema, is_input=schema.get("additionalProperties") is False)


def fields(name, schema, *, is_input, inline=None):
    """An input can accept more types later, so each has a line. An output has one line with all its types."""
    choices = list(alternatives(schema, inline))
    types = sorted(
        {choice.get("$ref", "").rpartition("/")[2] or choice.get("type", "any") for choice in choices}
    )
    yield from (f"{name}: {kind}" for kind in (types if is_input else [" or ".join(types)]))
    for choice in choices:
        yield from (f"{name}: can be {value}" for value in choice.get("enum") or choice.get("examples", ()))
        inner = {f".{key}": value for key, value in choice.get("properties", {}).items()}
        inner |= {"[]": choice.get("items") or None, ".*": choice.get("additionalProperties") or None}
        for suffix, value in inner.items():
            if value is not None:
                yield from fields(name + suffix, value, is_input=is_input, inline=inline)
        if is_input:
            yield from (f"{name}: requires {key}" for key in choice.get("required", ()))


def alternatives(schema, inline):
    if inline and "$ref" in schema:
        yield inline[schema["$ref"].rpartition("/")[2]]
    elif choices := schema.get("anyOf") or schema.get("oneOf"):
        for choice in choices:
            yield from alternatives(choice, inline)
    elif isinstance(schema.get("type"), list):
        yield from ({**schema, "type": kind} for kind in schema["type"])
    else:
        yield schema


def command(name, found):
    yield f"{name}: exists"
    arguments = [param for param in found.params if isinstance(param, click.Argument)]
    for param in found.params:
        spellings = (
            [f"argument {arguments.index(param) + 1}"]
            if param in arguments
            else [*param.opts, *param.secondary_opts]
        )
        for spelling in spellings:
            yield f"{name} {spelling}: {'flag' if getattr(param, 'is_flag', False) else 'value'}"
            yield from (f"{name} {spelling}: can be {value}" for value in getattr(param.type, "choices", ()))
            if param.multiple or param.nargs == -1:
                yield f"{name} {spelling}: several"
            if param.envvar:
                yield f"{name} {spelling}: ${param.envvar}"
            if param.required:
                yield f"{name}: requires {spelling}"
    for word, inner in getattr(found, "commands", {}).items():
        yield from command(f"{name} {word}", inner)
