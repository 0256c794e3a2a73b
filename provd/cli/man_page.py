"""Writes the manual page from the definitions of the commands (man(7))."""

from collections.abc import Iterator
from inspect import cleandoc

import click

from provd import __version__

FILES = {
    "/run/provd/provd.sock": "The socket of the daemon, for root and the group provd.",
    "/etc/provd/provisioning.yaml": "The configuration.",
    "~/.config/provd/login.json": "Address, certificate and token of the last provd login.",
}
EXIT_STATUS = {
    0: "Done.",
    1: "Refused, or the operation failed.",
    2: "Wrong arguments or configuration.",
    3: "Blocked by a check.",
    4: "provd does not respond, or rejects your login.",
    5: "provd apply --dry-run found changes.",
    130: "Cancelled with Ctrl-C, or at a question. Started operations continue.",
}


def render(program: click.Group) -> str:
    """Return the man page of `program` as roff source."""
    return "\n".join(_lines(program)) + "\n"


def _lines(program: click.Group) -> Iterator[str]:
    """Yield the roff lines of the whole man page, section by section."""
    context = click.Context(program, info_name="provd")
    yield f'.TH PROVD 1 "" "provd {__version__}"'
    yield from (".SH NAME", f"provd \\- {_escape(program.get_short_help_str(200).rstrip('.'))}")
    yield from (".SH SYNOPSIS", ".B provd", "[OPTIONS] COMMAND [ARGS]...")
    yield ".SH OPTIONS"
    yield from _options(program, context)
    yield ".SH COMMANDS"
    yield from _commands(program, context)
    yield ".SH EXIT STATUS"
    for code, meaning in EXIT_STATUS.items():
        yield from (".TP", f".B {code}", _escape(meaning))
    yield ".SH FILES"
    for file, meaning in FILES.items():
        yield from (".TP", f".I {_escape(file)}", _escape(meaning))


def _commands(group: click.Group, context: click.Context) -> Iterator[str]:
    """Yield the roff lines for each command of a group and its subgroups: usage, help and options."""
    for name in group.commands:
        command = group.commands[name]
        inner = click.Context(command, info_name=name, parent=context)
        usage = " ".join([inner.command_path, *command.collect_usage_pieces(inner)])
        yield f".SS {_escape(usage)}"
        yield from _description(command)
        if isinstance(command, click.Group):
            yield from _commands(command, inner)
        else:
            yield from _options(command, inner)


def _description(command: click.Command) -> Iterator[str]:
    r"""Yield a command's help text as roff paragraphs.

    Lines are not joined in paragraphs that begin with `\b`, as in the output of `--help`.
    """
    for number, paragraph in enumerate(cleandoc(command.help or "").split("\n\n")):
        if number > 0:
            yield ".PP"
        lines = [_escape(line) for line in paragraph.splitlines()]
        yield from (".nf", *lines[1:], ".fi") if paragraph.startswith("\b") else lines


def _options(command: click.Command, context: click.Context) -> Iterator[str]:
    """Yield the roff lines for a command's visible options, except `--help`."""
    for parameter in command.get_params(context):
        record = parameter.get_help_record(context)
        if record is not None and isinstance(parameter, click.Option) and "--help" not in parameter.opts:
            yield from (".TP", f".B {_escape(record[0])}", _escape(record[1]))


def _escape(text: str) -> str:
    """Escape text so that roff sees no commands in it."""
    escaped = text.strip().replace("\\", "\\e").replace("-", "\\-")
    return f"\\&{escaped}" if escaped.startswith((".", "'")) else escaped
