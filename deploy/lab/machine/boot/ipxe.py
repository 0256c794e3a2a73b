"""Runs iPXE scripts, with the commands that a boot server needs.

The caller provides the settings and a function for downloads. Unknown commands and options fail, like in a
build of iPXE without them. Menus use their timeout unless a choice is given. It behaves like Debian's iPXE of
2019, 2025 and 2026, which `tests/package/baremetal/pxe/ipxe/test_scripts_real_ipxe.py` compares.
"""

import re
from collections.abc import Awaitable, Callable, Mapping, Sequence
from urllib.parse import quote, urljoin

from attrs import define, field, frozen

_SETTING = re.compile(r"\$\{([^${}]*)\}")
_MOST_COMMANDS = 10_000
"""After more, the script is considered an endless loop."""
_MOST_SCRIPTS = 40
"""That are nested with `chain`."""


class FetchFailed(Exception):
    """The download failed. The text is iPXE's error message."""


@frozen(kw_only=True)
class Image:
    """A downloaded image. `arguments` is the kernel's command line, or an initrd's name in the initramfs."""

    url: str
    arguments: str
    content: bytes


@frozen
class Boots:
    """The script started a kernel with these initrds."""

    kernel: Image
    initrds: tuple[Image, ...]


@frozen
class BootsLocalDisk:
    """The script ended at the local disk: with `exit`, `sanboot`, its end, or an error."""

    reason: str


class _CommandFailed(Exception):
    pass


@define
class _Exited(Exception):
    """`exit` ends one script. The calling script continues, unless it was replaced."""

    status: int


class _IpxeEnded(Exception):
    """iPXE has ended, or waits forever. No script continues."""


@define(eq=False)
class _Machine:
    fetch: Callable[[str], Awaitable[bytes]]
    settings: dict[str, str]
    picks: str | None
    base: str = ""
    """The URL of the running script."""
    labels: Mapping[str, int] = field(factory=dict)
    """The lines of the running script with their numbers."""
    depth: int = 0
    jump: int | None = None
    numbers: set[str] = field(factory=set)  # the settings that were set as int32
    images: list[tuple[bool, Image]] = field(factory=list)  # (is the kernel, image)
    menu: list[str] | None = None  # the items that can be chosen
    echoed: list[str] = field(factory=list)
    slept: list[float] = field(factory=list)
    booted: Boots | None = None


@frozen(kw_only=True)
class Run:
    """How a script ended, its output, and the seconds that it waited."""

    outcome: Boots | BootsLocalDisk
    echoed: tuple[str, ...]
    slept: tuple[float, ...]


async def run_script(
    script: str,
    *,
    base: str,
    settings: Mapping[str, str],
    fetch: Callable[[str], Awaitable[bytes]],
    picks: str | None = None,
) -> Run:
    """Run `script` from the URL `base`. `fetch` raises `FetchFailed`.

    Sleeps are only recorded. `picks` is the selected menu item. With None, menus time out.
    """
    machine = _Machine(fetch, dict(settings), picks)
    try:
        reason = await _run_whole(script, base, machine)
    except _IpxeEnded as left:
        reason = str(left)
    except _Exited as exited:
        reason = f"exit {exited.status}" if exited.status else "exit"
    except _CommandFailed as failed:
        reason = f"script failed: {failed}"
    return Run(
        outcome=machine.booted or BootsLocalDisk(reason),
        echoed=tuple(machine.echoed),
        slept=tuple(machine.slept),
    )


async def _run_whole(script: str, url: str, machine: _Machine) -> str:
    """Run one script. Raises an exception if it ends early."""
    lines = script.splitlines()
    if not lines or re.match(r"#!ipxe(\s|$)", lines[0]) is None:
        raise _IpxeEnded("not an iPXE script")
    if machine.depth == _MOST_SCRIPTS:
        raise _IpxeEnded("too many nested scripts")
    before = machine.base, machine.labels
    machine.base = url
    machine.labels = _find_labels(lines)
    machine.depth += 1
    try:
        return await _run_lines(lines, machine)
    finally:
        machine.base, machine.labels = before
        machine.depth -= 1


def _find_labels(lines: list[str]) -> Mapping[str, int]:
    """The first label with this name counts."""
    numbered = [(line.split()[0][1:], number) for number, line in enumerate(lines) if line.startswith(":")]
    return dict(reversed(numbered))


async def _run_lines(lines: list[str], machine: _Machine) -> str:
    at = 0
    for _ in range(_MOST_COMMANDS):
        if at >= len(lines):
            return "the script ended"
        await _run_line(lines[at], machine)
        at += 1
        if machine.jump is not None:
            at = machine.jump
            machine.jump = None
    raise _IpxeEnded("the script is an endless loop")


async def _run_line(line: str, machine: _Machine) -> None:
    """Run a line of commands with operators, from left to right as in a shell.

    So in `a || b && c`, if `a` succeeds, `b` is skipped and `c` runs. Raises `_CommandFailed` if the last
    executed command failed.
    """
    words: list[str] = []
    failure: _CommandFailed | None = None
    runs = True
    for token in [*line.split(), "#"]:
        is_end = token[0] == "#"  # or a comment
        if not is_end and token not in _JOINTS:
            words.append(token)
            continue
        if runs:
            failure = await _run_command([_expand(word, machine.settings) for word in words], machine)
        if is_end or machine.jump is not None:
            break
        words = []
        runs = _JOINTS[token](failure)
    if failure is not None:
        raise failure


_JOINTS: Mapping[str, Callable[[_CommandFailed | None], bool]] = {
    "||": lambda failure: failure is not None,
    "&&": lambda failure: failure is None,
    ";": lambda failure: True,
}


async def _run_command(words: list[str], machine: _Machine) -> _CommandFailed | None:
    """Returns the error instead of raising it, because the next operator needs it."""
    if not words or words[0].startswith(":"):
        return None
    command = COMMANDS.get(words[0])
    if command is None:
        return _CommandFailed(f"{words[0]}: command not found")
    try:
        if (download := command(words[1:], machine)) is not None:
            await download
    except _CommandFailed as failed:
        return failed
    return None


def _expand(word: str, settings: Mapping[str, str]) -> str:
    """Expand `${name}` and `${name:type}`, innermost first. Unknown settings are empty."""
    for _ in range(100):
        word, found = _SETTING.subn(lambda match: _setting(match[1], settings), word, count=1)
        if not found:
            return word
    raise _CommandFailed("settings expand without end")


def _setting(reference: str, settings: Mapping[str, str]) -> str:
    name, _, kind = reference.partition(":")
    value = settings.get(name, "")
    match kind:
        case "hexhyp":
            return value.replace(":", "-")
        case "hexraw":
            return value.replace(":", "")
        case "uristring":
            return quote(value, safe="")
        case _:
            return value


def _imgfree(words: list[str], machine: _Machine) -> None:
    machine.images.clear()


def _set(words: list[str], machine: _Machine) -> None:
    """`set name[:type] value`. Only the type int32 has an effect here."""
    if not words:
        raise _CommandFailed("set: usage")
    name, _, kind = words[0].partition(":")
    value = " ".join(words[1:])
    machine.numbers.discard(name)
    if kind == "int32":
        value = str(_number(value))
        machine.numbers.add(name)
    machine.settings[name] = value


def _inc(words: list[str], machine: _Machine) -> None:
    """Increment a number, starting at 0. Fails for text, unlike in iPXE."""
    if len(words) not in (1, 2) or (words[0] in machine.settings and words[0] not in machine.numbers):
        raise _CommandFailed("inc: not a number")
    machine.settings[words[0]] = str(
        _number(machine.settings.get(words[0], "0")) + _number("".join(words[1:]) or "1")
    )
    machine.numbers.add(words[0])


def _number(text: str) -> int:
    try:
        return int(text, 0)
    except ValueError as error:
        raise _CommandFailed(f"{text!r}: invalid number") from error


def _clear(words: list[str], machine: _Machine) -> None:
    machine.settings.pop("".join(words[:1]), None)


def _isset(words: list[str], machine: _Machine) -> None:
    if len(words) != 1 or not words[0]:
        raise _CommandFailed("isset: not set")


def _iseq(words: list[str], machine: _Machine) -> None:
    if len(words) != 2 or words[0] != words[1]:
        raise _CommandFailed("iseq: not equal")


def _echo(words: list[str], machine: _Machine) -> None:
    machine.echoed.append(" ".join(words))


def _sleep(words: list[str], machine: _Machine) -> None:
    machine.slept.append(_number("".join(words)))


def _goto(words: list[str], machine: _Machine) -> None:
    label = " ".join(words)
    if label not in machine.labels:
        raise _CommandFailed(f"goto {label}: no such label")
    machine.jump = machine.labels[label]


def _exit(words: list[str], machine: _Machine) -> None:
    raise _Exited(_number("".join(words) or "0"))


def _sanboot(words: list[str], machine: _Machine) -> None:
    raise _IpxeEnded(" ".join(["sanboot", *words]))


def _autoboot(words: list[str], machine: _Machine) -> None:
    """Would start again with DHCP, which is not simulated."""
    raise _IpxeEnded(" ".join(["autoboot", *words]))


def _ifopen(words: list[str], machine: _Machine) -> None:
    for name in words or ["net0"]:
        if f"{name}/mac" not in machine.settings:
            raise _CommandFailed(f"{name}: no such network device")


def _menu(words: list[str], machine: _Machine) -> None:
    _options(words, flags=(), valued=())
    machine.menu = []


def _item(words: list[str], machine: _Machine) -> None:
    """`item --gap -- text` cannot be selected, `item name text` can."""
    options, rest = _options(words, flags=("--gap",), valued=())
    if machine.menu is None:
        raise _CommandFailed("item: no such menu")
    if "--gap" not in options:
        machine.menu += rest[:1]


def _choose(words: list[str], machine: _Machine) -> None:
    options, rest = _options(words, flags=(), valued=("--timeout", "--default"))
    items = machine.menu
    machine.menu = None
    if not items or len(rest) != 1:
        raise _CommandFailed("choose: no such menu")
    default = options.get("--default", items[0])
    if default not in items or (machine.picks is not None and machine.picks not in items):
        raise _CommandFailed("choose: no such item")
    if machine.picks is None:
        milliseconds = _number(options.get("--timeout", "0"))
        if milliseconds <= 0:
            raise _IpxeEnded("choose: waits forever")
        machine.slept.append(milliseconds / 1000)
    machine.numbers.discard(rest[0])
    machine.settings[rest[0]] = machine.picks or default


def _options(
    words: list[str], *, flags: Sequence[str], valued: Sequence[str]
) -> tuple[dict[str, str], list[str]]:
    """The options before the first plain word or `--`, and the remaining words."""
    options: dict[str, str] = {}
    rest = list(words)
    while rest and rest[0].startswith("--"):
        name = rest.pop(0)
        if name == "--":
            break
        if name in flags:
            options[name] = ""
        elif name in valued and rest:
            options[name] = rest.pop(0)
        else:
            raise _CommandFailed(f"{name}: unrecognised option")
    return options, rest


async def _chain(words: list[str], machine: _Machine) -> None:
    """Run another script, then continue. With --replace the current script ends."""
    options, rest = _options(words, flags=("--replace", "--autofree"), valued=())
    if len(rest) != 1:
        raise _CommandFailed("chain: usage")
    url = urljoin(machine.base, rest[0])
    try:
        script = (await machine.fetch(url)).decode("utf-8", "replace")
    except FetchFailed as error:
        raise _CommandFailed(f"{url}: {error}") from error
    if not script.startswith("#!ipxe"):
        raise _CommandFailed(f"{url}: exec format error")
    replaces = "--replace" in options
    try:
        ended = await _run_whole(script, url, machine)
    except _Exited as exited:
        if replaces:
            raise
        if exited.status:
            raise _CommandFailed(f"{url}: exit {exited.status}") from exited
        return
    except _CommandFailed as failed:
        if replaces:
            raise _IpxeEnded(f"script failed: {failed}") from failed
        raise
    if replaces:
        raise _IpxeEnded(ended)


async def _download(words: list[str], machine: _Machine, *, is_kernel: bool) -> None:
    if words[:1] in (["--name"], ["--timeout"]):
        words = words[2:]
    if not words:
        raise _CommandFailed("usage: a URL is missing")
    url = urljoin(machine.base, words[0])
    try:
        content = await machine.fetch(url)
    except FetchFailed as error:
        raise _CommandFailed(f"{url}: {error}") from error
    image = Image(url=url, arguments=" ".join(words[1:]), content=content)
    if is_kernel:  # a new kernel replaces the previous one
        machine.images = [(False, other) for was, other in machine.images if not was]
    machine.images.append((is_kernel, image))


async def _kernel(words: list[str], machine: _Machine) -> None:
    await _download(words, machine, is_kernel=True)


async def _initrd(words: list[str], machine: _Machine) -> None:
    await _download(words, machine, is_kernel=False)


def _boot(words: list[str], machine: _Machine) -> None:
    if words:
        raise _CommandFailed("boot: this machine boots the selected image only")
    kernel = next((image for is_kernel, image in machine.images if is_kernel), None)
    if kernel is None:
        raise _CommandFailed("boot: no image selected")
    if not kernel.content:
        raise _CommandFailed("boot: exec format error")
    initrds = tuple(image for is_kernel, image in machine.images if not is_kernel)
    machine.booted = Boots(kernel, initrds)
    raise _IpxeEnded("boot")


COMMANDS: Mapping[str, Callable[[list[str], _Machine], Awaitable[None] | None]] = {
    "imgfree": _imgfree,
    "set": _set,
    "inc": _inc,
    "clear": _clear,
    "isset": _isset,
    "iseq": _iseq,
    "echo": _echo,
    "sleep": _sleep,
    "goto": _goto,
    "ifopen": _ifopen,
    "menu": _menu,
    "item": _item,
    "choose": _choose,
    "chain": _chain,
    "autoboot": _autoboot,
    "exit": _exit,
    "sanboot": _sanboot,
    "kernel": _kernel,
    "initrd": _initrd,
    "imgfetch": _initrd,
    "boot": _boot,
}
