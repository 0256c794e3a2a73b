"""Finds the commands and flags that provd's texts advise, and says what is wrong with them."""

import ast
import html
import re
from collections.abc import Iterator, Sequence
from pathlib import Path
from typing import NamedTuple

import click

from provd.cli.commands import provd
from provd.cli.tree.either_order import WordOrHost

ROOT = Path(__file__).parents[3]
HOLE = "<>"
"""Stands for a value that an f-string, a template or a script inserts."""
FLAG = r"(?<![\w-])--[a-z][\w-]*"
NO_COMMANDS = ("copy 1", "in container", "recovery key")
"""The first lines of two files, and the comment of an SSH key."""


class Text(NamedTuple):
    file: str
    line: int
    text: str
    is_code: bool = False
    """A line of a code block, which has to run as it stands."""


class Advice(NamedTuple):
    source: Text
    words: Sequence[str]
    """After `provd`."""
    has_end: bool
    """False: prose may follow the command."""

    def __str__(self) -> str:
        return f"{self.source.file}:{self.source.line}: provd {' '.join(self.words)}"


def all_texts() -> Iterator[Text]:
    files = [
        ROOT / "README.md",
        *(file for name in ("provd", "static", "systemd", "deploy") for file in (ROOT / name).rglob("*")),
    ]
    for file in sorted(files):
        if file.is_file() and file.suffix not in (".pyc", ".png"):
            yield from texts_of(str(file.relative_to(ROOT)), file.read_text())


def texts_of(file: str, content: str) -> Iterator[Text]:
    if file.endswith(".py"):
        yield from _literals(file, ast.parse(content))
        return
    if file.endswith(("changelog.md", "older-releases.md")):  # Their tables begin with a removed name.
        content = re.sub(r"(?m)^\|[^|\n]*", "", content)
    if file.endswith(".html"):
        content = re.sub(r"</?(code|kbd)\b[^>]*>", "`", content)
        content = html.unescape(re.sub(r"\{%.*?%\}|</?[a-z][^<>]*>", lambda tag: f" ; {tag[0]} ; ", content))
    content = re.sub(r"\{\{ [^\"'\n]*? \}\}|\$\{[^{}\n]*\}|\"?\$\w+\"?", HOLE, content)
    if file.endswith(".js"):  # A backtick begins a string there, unless it is escaped.
        content = re.sub(r"(?<!\\)`", '"', content).replace("\\`", "`")
    if not file.endswith((".md", ".html")):
        yield from (Text(file, number, line) for number, line in enumerate(content.splitlines(), 1))
        return
    line = 1
    for number, part in enumerate(content.split("```")):
        if number % 2:
            lines = part.replace("\\\n", " ").splitlines()
            yield from (
                Text(file, line + offset, listed_line, is_code=True)
                for offset, listed_line in enumerate(lines)
            )
        else:
            for found in re.finditer(r"(?:.+\n?)+", part):  # A code span can continue on the next line.
                yield Text(file, line + part.count("\n", 0, found.start()), found[0])
        line += part.count("\n")


def _literals(file: str, node: ast.AST) -> Iterator[Text]:
    """The parser has joined implicit concatenations."""
    match node:
        case ast.Constant(value=str(text)):
            yield Text(file, node.lineno, text)
        case ast.JoinedStr(values=parts):
            pieces = (str(part.value) if isinstance(part, ast.Constant) else HOLE for part in parts)
            yield Text(file, node.lineno, "".join(pieces))
            for part in parts:
                if isinstance(part, ast.FormattedValue):
                    yield from _literals(file, part.value)
            return
        case ast.Call(func=ast.Name(id="on_page"), args=[_, _, ast.Constant(value=str(command)), *_]):
            yield Text(file, node.lineno, f"`provd host {command} {HOLE}`")
        case ast.Call(func=ast.Name(id="use_option"), args=[flag, *_]):
            yield Text(file, node.lineno, f"`{next(_literals(file, flag)).text}`")
    for inner in ast.iter_child_nodes(node):
        yield from _literals(file, inner)


def commands_in(source: Text) -> Iterator[Advice]:
    """In a code span, any word after `provd` is a command. In prose, provd is also the subject."""
    for number, part in enumerate(source.text.split("`")):
        is_span = number % 2 == 1
        part = " ".join(part.split()) if is_span else part
        if is_span and re.match(r"(host|cluster|operation|machine|recovery) [a-z]", part):
            part = f"provd {part}"
        for found in re.finditer(r"(?<![\w/.@=-])provd +(?=([a-z-].*))", part):
            before = part[: found.start()]
            command = re.split(
                r" +(?:[#|>&;]|2>|< )|[.,;:)'\"]+(?: |$)(?<!\.\.\. )(?<!\.\.\.)", _unquoted(found[1])
            )[0]
            words = command.split()
            begins = bool(re.search(r"(^|\$ |\$\(|sudo |[|&] )$", before.lstrip()))
            is_marked = begins and (is_span or source.is_code)
            is_offered = before.endswith(": ") and bool(re.search(FLAG, command))
            is_named = bool(words) and words[0] in provd.commands
            if words and (is_marked or is_offered or is_named) and not command.startswith(NO_COMMANDS):
                yield Advice(source, words, is_marked or before.endswith(": "))


def _unquoted(text: str) -> str:
    return re.sub(r"""(?<= )("[^"]*"|'[^']*')""", "TEXT", text)


def every_command(command: click.Command = provd, path: str = "") -> dict[str, click.Command]:
    """By their words."""
    found = {path: command}
    for name, inner in getattr(command, "commands", {}).items():
        found |= every_command(inner, f"{path} {name}".lstrip())
    return found


def options_of(command: click.Command) -> dict[str, click.Option]:
    parameters = command.get_params(click.Context(command, help_option_names=["-h", "--help"]))
    options = [parameter for parameter in parameters if isinstance(parameter, click.Option)]
    return {name: option for option in options for name in (*option.opts, *option.secondary_opts)}


def has_flag(command: click.Command, flag: str) -> bool:
    return flag in options_of(command)


def problem_of(advice: Advice) -> str:
    """Empty if the command exists as it is written."""
    command: click.Command = provd
    words = [word.strip("[]") for word in advice.words]
    arguments = []
    while words:
        word = words.pop(0)
        if re.match(r"--?[a-z]", word):
            flag, _, value = word.partition("=")
            if not has_flag(command, flag):
                return f"it has no {flag}"
            if not options_of(command)[flag].is_flag and not value and words and words[0][:2] != "--":
                value = words.pop(0)
            if value and not _fits(options_of(command)[flag], value):
                return f"{flag} cannot be {value}"
        elif not isinstance(command, click.Group):
            arguments.append(word)
        elif _is_placeholder(word):
            return ""
        elif word not in command.commands:
            return f"there is no command {word}"
        else:
            command = command.commands[word]
    return _problem_of_arguments(command, arguments, advice) if advice.has_end else ""


def _problem_of_arguments(command: click.Command, given: Sequence[str], advice: Advice) -> str:
    if not given and (not advice.source.is_code or "--help" in advice.words):
        return ""  # It only names the command.
    wanted = [param for param in command.params if isinstance(param, click.Argument)]
    if len(given) < sum(parameter.required for parameter in wanted) and not {"…", "..."} & set(given):
        return "an argument is missing"
    if (
        len(given) > len(wanted)
        and all(parameter.nargs == 1 for parameter in wanted)
        and not {"…", "..."} & set(given)
    ):
        return "it has too many arguments"
    for argument, word in zip(wanted, given, strict=False):
        if not any(
            _fits(argument, value) for value in (given if isinstance(argument.type, WordOrHost) else [word])
        ):
            return f"{argument.human_readable_name} cannot be {word}"
    return ""


def _fits(parameter: click.Parameter, value: str) -> bool:
    if not isinstance(parameter.type, click.Choice) or _is_placeholder(value):
        return True
    return all(part in parameter.type.choices for part in re.split(r"\\?\|", value))


def _is_placeholder(word: str) -> bool:
    return HOLE in word or not re.search("[a-z]", word)


def bare_flags_in(source: Text) -> list[str]:
    """Those without a program before them: first in a code span, or after a word of advice."""
    return re.findall(rf"(?:`|\(|\b(?:[Uu]se|[Pp]ass|[Ww]ith|[Aa]dd|needs|or|and) )({FLAG})", source.text)
