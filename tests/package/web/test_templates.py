"""Mistakes in templates that only show in a rare state of a page."""

import pytest
from jinja2 import meta, nodes

from provd.web.rendering import environment


@pytest.mark.parametrize("name", environment().list_templates())
def test_a_template_imports_the_macros_that_it_calls(name):
    """An included part must not depend on what its page happens to import."""
    jinja = environment()
    tree = jinja.parse(jinja.loader.get_source(jinja, name)[0])
    called = {call.node.name for call in tree.find_all(nodes.Call) if isinstance(call.node, nodes.Name)}
    own = {macro.name for macro in tree.find_all(nodes.Macro)} | {"caller", "super"}
    for statement in tree.find_all(nodes.FromImport):
        own |= {name if isinstance(name, str) else name[1] for name in statement.names}
    assert (called - own) & meta.find_undeclared_variables(tree) == set()


@pytest.mark.parametrize(
    ("source", "shown"),
    [
        ("{% if 1 %}Quorate.{% else %}No.{% endif %}\n  {% if 1 %}3 votes{% endif %}", "Quorate.\n3 votes"),
        ("Nodes:{% for n in 'ab' %} {{ n }}{% endfor %}\n  {% if 1 %}run{% endif %}", "Nodes: a b\nrun"),
        ("One.{% if 0 %} Two.{% endif %}\nThree.", "One.\nThree."),
        ("{% if 1 %}One{% endif %}\n  {%- if 1 %}, two{% endif -%}\n.", "One, two."),
        ("  {% if 1 %}\nOne.\n  {% endif %}\nTwo.", "One.\nTwo."),
    ],
)
def test_a_line_break_after_text_stays_unless_a_minus_removes_it(source, shown):
    assert environment().from_string(source).render() == shown
