"""Mistakes in templates that only show in a rare state of a page."""

import re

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
        own |= {one if isinstance(one, str) else one[1] for one in statement.names}
    assert (called - own) & meta.find_undeclared_variables(tree) == set()


LOST = "\0"
"""It stands for a line break that `trim_blocks` removes."""
INLINE = re.compile(r"</?(a|strong|em|code|span|time|kbd)\b[^>]*>")


def glued_words(source):
    """The texts that can follow a word of the line before without a space, in any branch."""
    found = set()

    def after(body, ends):
        """`ends` has how the output so far can end."""
        for node in body:
            if isinstance(node, nodes.If):
                branches = node.body, *(one.body for one in node.elif_), node.else_
                ends = set().union(*(after(one, ends) for one in branches))
            elif isinstance(node, nodes.For):
                ends = after(node.body, ends | after(node.body, ends)) | after(node.else_, ends)
            elif isinstance(node, nodes.Output):
                text = INLINE.sub("", "".join(map(printed, node.nodes)))
                texts = {re.sub(f"{LOST}+", LOST, end + text) for end in ends}
                found.update(
                    hit for one in texts for hit in re.findall(rf"[\w.,:;!?)…]{LOST}([\w(][^{LOST}]*)", one)
                )
                ends = {one[-2:] for one in texts}
            elif isinstance(
                node, nodes.Macro | nodes.Block | nodes.AssignBlock | nodes.CallBlock | nodes.With
            ):
                after(node.body, {""})
        return ends

    def printed(node):
        if isinstance(node, nodes.TemplateData):
            return node.data
        macro = node.node.name if isinstance(node, nodes.Call) and isinstance(node.node, nodes.Name) else ""
        return "value" if macro in ("", "moment", "lasting", "manual") else "<p>"

    after(environment().parse(re.sub(r"(?<=[^-+][%#]})\n( *(?={[%#]))?", LOST, source)).body, {""})
    return found


def test_finds_a_space_that_is_lost_between_two_tags():
    source = "<p>{% if a %}<strong>Quorate.</strong>{% else %}No. {% endif %}\n  {% if b %}3 votes{% endif %}"
    assert environment().from_string(source).render(a=True, b=True).endswith("</strong>3 votes")
    assert glued_words(source) == {"3 votes"}
    assert glued_words(source.replace("</strong>", "</strong> ")) == set()


@pytest.mark.parametrize("name", environment().list_templates())
def test_a_line_break_between_words_stays_a_space(name):
    """Put a space before the closing tag of the first line, or end that tag with `+%}`."""
    jinja = environment()
    assert glued_words(jinja.loader.get_source(jinja, name)[0]) == set()
