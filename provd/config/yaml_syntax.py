"""Turns YAML as people type and paste it into a tree of limited size."""

import re
from typing import cast

import yaml

from provd.domain.text import printable

DEEPEST_NESTING = 8
"""The most levels of nesting.

The deepest values are at the seventh, such as the bridge ports in a profile.
"""

ODD_SPACE = re.compile("[\t\u00a0\u2000-\u200a\u202f\u3000]")
"""Tabs, and the spaces in text that was copied from a web page. PyYAML knows neither."""
MERGE = "tag:yaml.org,2002:merge"

Pairs = list[tuple[yaml.Node, yaml.Node]]


class InheritedKey(yaml.ScalarNode):
    """A key that a mapping has from `<<`."""


def compose(data: bytes, limit: int) -> yaml.Node | None:
    """Parse a YAML file into a tree of nodes, or None if it is empty. Raises `yaml.YAMLError`.

    `limit` is the largest size with all aliases written out.
    """
    loader = LimitedLoader(data, limit)
    try:
        return loader.get_single_node()
    finally:
        loader.dispose()


def has_anchor(node: yaml.Node) -> bool:
    return str(node.start_mark.buffer).startswith("&", node.start_mark.pointer)


def follows_comma(node: yaml.Node) -> bool:
    return str(node.start_mark.buffer).endswith(",", 0, node.start_mark.pointer)


def yaml_error(mark: yaml.Mark, reason: str) -> yaml.MarkedYAMLError:
    """Return a YAML error with this reason at the position `mark`."""
    return yaml.MarkedYAMLError(problem=reason, problem_mark=mark)


def with_plain_spaces(text: str) -> str:
    """Replace tabs and Unicode spaces between YAML values with plain spaces.

    Those inside a value stay, because it may be a password. Raises a YAML error for a tab as indentation or
    in an unquoted value.
    """
    spaced = ODD_SPACE.sub(" ", text)
    if spaced == text:
        return text
    result = list(spaced)
    tab_indented = {match.end() for match in re.finditer(r"^ *\t[ \t]*", text, re.MULTILINE)}
    brackets = 0
    for token in yaml.scan(spaced, Loader=yaml.SafeLoader):
        # Only the scanner of libyaml has marks of another type.
        assert isinstance(token.start_mark, yaml.Mark)
        assert isinstance(token.end_mark, yaml.Mark)
        start = token.start_mark.index
        end = token.end_mark.index
        # Inside brackets, as in JSON, indentation has no meaning.
        if not brackets and start < end and start in tab_indented:
            raise yaml_error(token.start_mark, "is indented with a tab: YAML needs spaces")
        brackets += isinstance(token, yaml.FlowSequenceStartToken | yaml.FlowMappingStartToken)
        brackets -= isinstance(token, yaml.FlowSequenceEndToken | yaml.FlowMappingEndToken)
        if brackets > DEEPEST_NESTING + 1:
            raise yaml_error(token.start_mark, "is nested too deep")
        if isinstance(token, yaml.ScalarToken):
            if token.plain and "\t" in text[start:end]:
                raise yaml_error(token.end_mark, "has a tab in a value or as indentation: use spaces")
            result[start:end] = text[start:end]
    return "".join(result)


class LimitedLoader(yaml.SafeLoader):
    """YAML loader that resolves `<<` but refuses tags, deep nesting and aliases that make a small file huge.

    It does not use libyaml's loader, which recurses in C, so that deep nesting crashes it.
    """

    def __init__(self, data: bytes, limit: int) -> None:
        super().__init__(data)
        self.buffer = with_plain_spaces(self.buffer.removeprefix("\ufeff").removesuffix("\0")) + "\0"
        self.limit = limit
        self.depth = 0
        self.size = 0
        """The size of the values so far and their separators, with aliases written out."""
        self.sizes: dict[str, int] = {}
        """The size of each anchor's value, once that is complete."""

    def check_printable(self, data: str) -> None:
        """Raise a YAML error with the line and the name of a character that YAML does not allow."""
        if found := self.NON_PRINTABLE.search(data):
            mark = yaml.Mark("", found.start(), data.count("\n", 0, found.start()), 0, None, 0)
            raise yaml_error(mark, f"has {printable.name_of(found[0])}, which YAML does not allow")

    def compose_node(self, parent: yaml.Node | None, index: yaml.Node | int | None) -> yaml.Node:
        """Build the next node as PyYAML does, but count its size and depth, and resolve `<<`.

        Raises a YAML error for tags, deep nesting, and anchors that are reused or have no value.
        """
        event = self.peek_event()  # type: ignore[no-untyped-call]
        if self.check_event(yaml.AliasEvent):
            self.count_alias(event.anchor, event.start_mark)
            return self._compose_unchecked(parent, index)
        if event.tag is not None:
            raise yaml_error(event.start_mark, "YAML tags are not supported")
        if self.depth > DEEPEST_NESTING:
            raise yaml_error(event.start_mark, "is nested too deep")
        if event.anchor in self.sizes:
            raise yaml_error(event.start_mark, "has an anchor whose name is already in use")
        before = self.size
        self.size += len(getattr(event, "value", "")) + len(", ")
        self.depth += 1
        node = self._compose_unchecked(parent, index)
        self.depth -= 1
        if event.anchor is not None:
            self.sizes[event.anchor] = self.size - before
        if isinstance(node, yaml.MappingNode):
            node.value = merged(node.value)
        # YAML would drop a password that begins with & as the name of an anchor.
        elif event.anchor is not None and getattr(event, "value", None) == "" and event.style is None:
            raise yaml_error(event.start_mark, "text that begins with & must be in quotes")
        return node

    def _compose_unchecked(self, parent: yaml.Node | None, index: yaml.Node | int | None) -> yaml.Node:
        """Call PyYAML's own `compose_node`, for which older releases of types-PyYAML have wrong types."""
        node = super().compose_node(parent, cast("int", index))
        assert node is not None, "PyYAML returns a node or raises an error"
        return node

    def count_alias(self, anchor: str, mark: yaml.Mark) -> None:
        """Add the size of an alias's value to the total.

        Raises a YAML error above the limit, or for an unknown anchor.
        """
        if anchor not in self.sizes:
            raise yaml_error(
                mark, "has an alias of no complete value above it. Text that begins with * must be in quotes"
            )
        self.size += self.sizes[anchor]
        if self.size > self.limit:
            raise yaml_error(mark, f"is larger than {self.limit} bytes with its aliases written out")


def merged(pairs: Pairs) -> Pairs:
    """Return the pairs of a YAML mapping with its merge key `<<` resolved.

    A mapping's own keys win over those from `<<`, and earlier mappings there over later ones.
    """
    result = [(key, value) for key, value in pairs if key.tag != MERGE]
    merges = [(key, value) for key, value in pairs if key.tag == MERGE]
    if not merges:
        return result
    key, value = merges[-1]
    sources = value.value if isinstance(value, yaml.SequenceNode) else [value]
    if len(merges) > 1 or not all(isinstance(source, yaml.MappingNode) for source in sources):
        raise yaml_error(key.start_mark, "use << once, with mappings: `<<: *name` or `<<: [*one, *other]`")
    seen = {name_of(key) for key, _ in result}
    for source in sources:
        result += [(inherited(key), value) for key, value in source.value if name_of(key) not in seen]
        seen.update(name_of(key) for key, _ in source.value)
    return result


def inherited(key: yaml.Node) -> yaml.Node:
    """Return a scalar key as an `InheritedKey`, and any other as it is."""
    if not isinstance(key, yaml.ScalarNode):
        return key
    return InheritedKey(key.tag, key.value, key.start_mark, key.end_mark)


def name_of(key: yaml.Node) -> str | None:
    """Return the text of a mapping key, or None if the key is not a scalar."""
    return str(key.value) if isinstance(key, yaml.ScalarNode) else None
