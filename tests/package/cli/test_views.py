"""The commands name the types that their routes really return."""

import ast
import re
from pathlib import Path

from provd.web.app import create_app
from provd.web.http.endpoints import routes_of

COMMANDS = Path(__file__).parents[3] / "provd/cli"


def pattern_of(path, assignments):
    """Return a regular expression for the paths that an expression can stand for."""
    if isinstance(path, ast.Constant):
        return re.escape(path.value.partition("?")[0])
    if isinstance(path, ast.JoinedStr):
        return "".join(pattern_of(part, assignments) for part in path.values)
    if isinstance(path, ast.FormattedValue):
        return pattern_of(path.value, assignments)
    values = [node.value for node in assignments if ast.unparse(node.targets[0]) == ast.unparse(path)]
    return pattern_of(values[0], []) if len(values) == 1 and "/api" in ast.unparse(values[0]) else ".+"


def typed_requests(file):
    """Yield the line, the pattern of the path and the name of the type of each request in a module."""
    nodes = list(ast.walk(ast.parse(file.read_text())))
    assignments = [node for node in nodes if isinstance(node, ast.Assign)]
    for call in (node for node in nodes if isinstance(node, ast.Call)):
        for keyword in call.keywords:
            if keyword.arg == "returns" and ast.unparse(keyword.value).startswith("views."):
                has_path_first = ast.unparse(call.func).endswith((".get", ".post", ".append"))
                path = call.args[0 if has_path_first else 1]
                yield call.lineno, pattern_of(path, assignments), keyword.value.attr


async def test_each_request_names_the_type_of_its_route(parts):
    routes = [(rule.rule, str(signature.returns)) for rule, _, signature in routes_of(create_app(parts))]
    requests = [(file.name, *request) for file in COMMANDS.rglob("*.py") for request in typed_requests(file)]
    assert len(requests) > 150
    wrong = [
        f"{name}:{line}: {view}"
        for name, line, pattern, view in requests
        if not any(re.fullmatch(pattern, path) and re.search(rf"\.{view}\b", kind) for path, kind in routes)
    ]
    assert wrong == []
