"""`lint-imports` keeps the layers in order, but does not look inside a layer."""

from graphlib import TopologicalSorter

import grimp


def test_modules_form_no_cycle():
    """Imports inside functions and those for type checking count too. The error names the cycle."""
    graph = grimp.build_graph("provd", cache_dir=None)
    imports = {name: graph.find_modules_directly_imported_by(name) for name in graph.modules}
    order = list(TopologicalSorter(imports).static_order())
    assert order.index("provd.wiring") < order.index("provd.daemon")
