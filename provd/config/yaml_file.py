"""Reads a YAML file. One `ConfigError` lists all problems, each with file, line, key and reason."""

from collections.abc import Iterable
from itertools import chain, pairwise
from pathlib import Path
from typing import IO

import yaml
from attrs import fields, frozen

from provd.config import yaml_syntax
from provd.config.dotted_keys import GIVEN_TWICE, Nesting
from provd.config.yaml_types import Unquoted, WordInBraces, typed
from provd.domain.errors import ConfigError
from provd.domain.provisioning.profile import LONGEST_VARIABLE
from provd.domain.text import input_parser
from provd.domain.text.input_parser import InputErrors, KeyPath, show_path
from provd.system.small_files import error_reason, read_at_most, read_file

PARSER = input_parser.new_parser(strict=True, not_given=input_parser.EMPTY)

LARGEST_FILE = 256 * 1024
_NULL = "tag:yaml.org,2002:null"
EXTENSION = "x-"
"""Keys at the top level that begin with it are only a place for anchors, as in Docker Compose."""
ADVICE = {
    "mapping values are not allowed": (
        "check the indentation, put a space after each key's colon, and put text with a colon in quotes"
    ),
    "cannot start any token": "remove it, or put the text in quotes",
}
"""Advice to add to a syntax error, by words in PyYAML's message."""
WRONG_VARIABLE = (
    'has an entry that is not like `NAME: "text"`. A name has letters, digits and _, and is used once. '
    f"The text has at most {LONGEST_VARIABLE} characters"
)
SPLIT_BY_COMMA = (
    "has a comma in a value with =, where YAML would split it. Put that value in quotes, or a space after "
    "the comma if it separates two values"
)


@frozen
class Problem:
    """What is wrong with one key, and its line in the file."""

    line: int
    path: KeyPath
    reason: str

    def show(self, source: Path) -> str:
        """Format the problem as `file:line: key: reason`."""
        path, reason = self.path, self.reason
        # Everybody sees these errors, and a missing space or quote makes a key of a variable's value.
        if path[-3:-1] == ("profile", "variables"):
            path, reason = path[:-1], WRONG_VARIABLE
        key = f"{show_path(path)}: " if path else ""
        return f"{source}:{self.line}: {key}{reason}"


class Document:
    """The values of a YAML file, and the line of every key. Invalid files raise `ConfigError`.

    A file that has only comments or nothing has no values.
    """

    def __init__(self, source: Path, file: IO[bytes] | None = None, limit: int = LARGEST_FILE) -> None:
        """Read and parse the file `source`, or `file` if it is open already.

        `limit` is its largest size in bytes.
        """
        self.source = source
        self.limit = limit
        self.problems: list[Problem] = []
        self.lines: dict[KeyPath, int] = {(): 1}
        self.inherited: set[KeyPath] = set()
        node = self.compose(self.read(file))
        if node is None or node.tag == _NULL:  # Only comments, or `---`.
            node = yaml.MappingNode("tag:yaml.org,2002:map", [])
        if not isinstance(node, yaml.MappingNode):
            raise self.broken(1, "must have a mapping of keys at its top level")
        values = self.mapping(node, ())
        self.values = {key: value for key, value in values.items() if not key.startswith(EXTENSION)}
        self.anchored = {
            (yaml_syntax.name_of(key),) for key, value in node.value if yaml_syntax.has_anchor(value)
        }

    def broken(self, line: int, reason: str) -> ConfigError:
        """Return the error for a file that cannot be parsed beyond this line."""
        return ConfigError(Problem(line, (), reason).show(self.source))

    def read(self, file: IO[bytes] | None) -> bytes:
        """Return the bytes of `file`, or else of the source path.

        Raises `ConfigError` if unreadable or too large.
        """
        try:
            return read_file(self.source, self.limit) if file is None else read_at_most(file, self.limit)
        except (OSError, ValueError) as exc:
            raise ConfigError(f"{self.source}: cannot be read: {error_reason(exc)}") from exc

    def compose(self, data: bytes) -> yaml.Node | None:
        """Parse the file into a tree of YAML nodes.

        A syntax error raises `ConfigError` with its line and advice.
        """
        try:
            return yaml_syntax.compose(data, self.limit)
        except yaml.MarkedYAMLError as exc:
            mark = exc.problem_mark or exc.context_mark
            # Not str(exc): that quotes the line, which may hold a hash.
            reason = exc.problem or "is not YAML"
            if "tag handle" in reason:  # quotes the word
                reason = "text that begins with ! must be in quotes"
            reason += next((f": {advice}" for words, advice in ADVICE.items() if words in reason), "")
            raise self.broken(mark.line + 1 if mark else 1, reason) from exc
        except yaml.reader.ReaderError as exc:
            raise self.broken(1 + data.count(b"\n", 0, exc.position), "is not UTF-8 text") from exc
        except (yaml.YAMLError, ValueError, OverflowError, RecursionError) as exc:
            # PyYAML raises these for huge numbers in escapes and directives.
            raise self.broken(1, "is not YAML") from exc

    def mapping(self, node: yaml.MappingNode, path: KeyPath) -> dict[str, object]:
        """Convert a YAML mapping to a dict, and record the line of each key.

        Duplicate keys and keys that are not text are skipped, and added to `problems`.
        """
        values: dict[str, object] = {}
        for key_node, value_node in node.value:
            line = key_node.start_mark.line + 1
            if not isinstance(key_node, yaml.ScalarNode):
                self.problems.append(Problem(line, path, "has a key that is not plain text"))
                continue
            key = key_node.value
            here = (*path, key)
            if key in values:
                first = f"{GIVEN_TWICE} (first on line {self.lines[here]})"
                self.problems.append(Problem(line, here, first))
                continue
            self.lines[here] = line
            if isinstance(key_node, yaml_syntax.InheritedKey):
                self.inherited.add(here)
            values[key] = self.value(value_node, here)
        return values

    def value(self, node: yaml.Node, path: KeyPath) -> object:
        """Convert a YAML node to a dict, a list, text or None, and record the lines of what it contains.

        Scalars stay text. Those without quotes become `Unquoted`.
        """
        if len(path) > yaml_syntax.DEEPEST_NESTING:  # Aliases can add levels.
            raise self.broken(self.line(path), "is nested too deep")
        if isinstance(node, yaml.MappingNode):
            values = self.mapping(node, path)
            self.check_commas(chain.from_iterable(node.value), path)
            is_word = node.flow_style and list(values.values()) == [None] and node.value[0][1].value == ""
            return WordInBraces(values) if is_word else values
        if isinstance(node, yaml.SequenceNode):
            items = list(enumerate(node.value))
            self.lines.update({(*path, number): item.start_mark.line + 1 for number, item in items})
            self.check_commas(node.value, path)
            return [self.value(item, (*path, number)) for number, item in items]
        assert isinstance(node, yaml.ScalarNode)
        if node.tag == _NULL:
            return None
        if node.style is None:
            return Unquoted(node.value)
        try:
            # JSON escapes an emoji as two surrogates, which PyYAML does not join.
            text = node.value.encode("utf-16", "surrogatepass").decode("utf-16")
        except UnicodeDecodeError as exc:
            raise self.broken(self.line(path), "has half of a surrogate pair") from exc
        # A block after > or | ends with a line break that nobody means.
        return text.rstrip("\n") if node.style in (">", "|") else text

    def check_commas(self, nodes: Iterable[yaml.Node], path: KeyPath) -> None:
        """Add a problem for each comma without a space that ends an unquoted `NAME=VALUE`."""
        for node, following in pairwise(nodes):
            is_setting = isinstance(node, yaml.ScalarNode) and node.style is None and "=" in node.value
            if is_setting and yaml_syntax.follows_comma(following):
                self.problems.append(Problem(node.end_mark.line + 1, path, SPLIT_BY_COMMA))

    def line(self, path: KeyPath) -> int:
        """Return the line of the key, or of the nearest enclosing key in the file."""
        while path not in self.lines:
            path = path[:-1]
        return self.lines[path]

    def nest_keys(self, kind: type[object]) -> None:
        """Replace the dotted keys of a `kind` with nested ones, in `values` and in `lines`.

        A key that both spellings give is added to `problems`.
        """
        nesting = Nesting(self.values, kind, self.inherited)
        lines = {path: self.line(written) for path, written in nesting.written.items()}
        for path, again in nesting.repeated:
            reason = f"{GIVEN_TWICE} (first on line {lines[path]})"
            self.problems.append(Problem(self.line(again), path, reason))
        assert isinstance(nesting.value, dict)
        self.values = nesting.value
        self.lines = lines
        self.inherited = set()

    def parse[T](self, kind: type[T]) -> T:
        """Return the values as an instance of `kind`.

        Raises one `ConfigError` with a line for every problem.
        """
        self.nest_keys(kind)
        try:
            result = input_parser.parse(kind, typed(self.values, kind), PARSER)
        except InputErrors as exc:
            raise ConfigError(self.explain(exc.found, kind)) from exc
        if self.problems:
            raise ConfigError(self.explain())
        return result

    def as_json(self, kind: type[object]) -> object:
        """Return the values as JSON for an endpoint that parses them as `kind`.

        Raises `ConfigError` for problems of the file itself, such as duplicate keys.
        """
        self.nest_keys(kind)
        if self.problems:
            raise ConfigError(self.explain())
        return typed(self.values, kind)

    def locate(self, path: KeyPath, reason: str, kind: type | None) -> Problem:
        """Return an error in a value as a `Problem` with its line.

        An unknown top-level key that has an anchor gets the advice to begin its name with `x-`.
        """
        if path in self.anchored and kind and path[0] not in map(input_parser.key_of, fields(kind)):
            reason += f". If it only holds an anchor, begin its name with {EXTENSION}"
        return Problem(self.line(path), path, reason)

    def explain(self, errors: Iterable[tuple[KeyPath, str]] = (), kind: type | None = None) -> str:
        """Return the problems of the file, and these errors in its values as a `kind`, sorted by line."""
        problems = {*self.problems, *(self.locate(path, reason, kind) for path, reason in errors)}
        ordered = sorted(problems, key=lambda problem: (problem.line, str(problem.path)))
        return "\n".join(problem.show(self.source) for problem in ordered)
