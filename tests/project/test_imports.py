"""`lint-imports` keeps the layers in order, but does not look inside a layer."""

import ast
import re
from graphlib import TopologicalSorter
from pathlib import Path

import grimp


def test_modules_form_no_cycle():
    """Imports inside functions and those for type checking count too. The error names the cycle."""
    graph = grimp.build_graph("provd", cache_dir=None)
    imports = {name: graph.find_modules_directly_imported_by(name) for name in graph.modules}
    order = list(TopologicalSorter(imports).static_order())
    assert order.index("provd.wiring") < order.index("provd.daemon")


def test_provd_does_not_take_an_unreadable_file_for_an_absent_one():
    """`Path.exists` does. Use `provd.system.small_files.exists`."""
    sources = (Path(__file__).parents[2] / "provd").rglob("*.py")
    calls = re.compile(r"(?<!await path)\.exists\(\)")
    assert [file for file in sources if "setup" not in file.parts and calls.search(file.read_text())] == []


def test_nothing_imports_a_test_module():
    """What several tests share belongs in a module without tests."""
    imports = [
        f"{file}: {ast.unparse(node)}"
        for file in Path(__file__).parents[1].rglob("*.py")
        for node in ast.walk(ast.parse(file.read_text()))
        if isinstance(node, ast.Import | ast.ImportFrom)
        and re.search(r"\b(test_|conftest)", ast.unparse(node))
    ]
    assert imports == []
