"""Parses what the commands for updates print. An incomplete reply raises `ClusterFailed`."""

import re
from collections import defaultdict
from collections.abc import Iterator, Mapping, Sequence

from attrs import frozen

from provd.domain.errors import ClusterFailed
from provd.domain.text.untrusted_json import one_line
from provd.domain.updates.packages import Package, Space, Updates
from provd.host_os.kernels.installed import has_half_purged, parse_kernels
from provd.system.ssh.ssh_client import Completed

_INSTALLED = re.compile(r"Inst (\S+) (?:\[(\S+)\] )?\((\S+) ")
_REMOVED = re.compile(r"Remv (\S+)(?: \[(\S+)\])?")
_SIZE = r"([\d.,]+) ?([kMGTP]?)B"
_SUITE = re.compile(r"(stretch|buster|bullseye|bookworm|trixie|forky|duke|sid)(?:[-/]\S*)? (\S+)")
"""Matches a repository for a named Debian release.

Names like `stable` do not count: most repositories of other vendors use them for all releases.
"""
MOST_ERRORS = 5


@frozen
class Log:
    """A part of the output of an installation."""

    state: str
    """`running`, `lost`, or the exit status."""
    lines: Sequence[str]


def parse_updates(done: Completed) -> Updates:
    """Parse the output of `read_command`: a node's pending packages, repositories, free space and kernels."""
    facts = named_facts(done)
    plan = "\n".join(facts["plan"])
    sizes = "\n".join(facts["size"])
    packages = tuple(_packages(facts["plan"]))
    errors = _errors(facts["apt_error"])
    held = re.search(r"(\d+) not upgraded", plan)
    if not errors and (held is None or (packages and "After this operation" not in sizes)):
        errors = ("apt-get has printed no complete plan",)
    if facts["unfinished"]:
        errors += (one_line(f"dpkg has not finished {', '.join(facts['unfinished'])}"),)
    chosen, _, why = "".join(facts["choice"]).partition(" ")
    return Updates(
        packages=packages,
        removed_manual=tuple(map(one_line, facts["removed_manual"])),
        digest="".join(facts["digest"]),
        held_back=int(held[1]) if held is not None else 0,
        download=_bytes(rf"Need to get {_SIZE}", sizes),
        growth=_bytes(rf"After this operation, {_SIZE} of additional", sizes),
        space=tuple(_space(facts["space"])),
        boot_partitions=tuple(_space(facts["partition"])),
        kernel_bytes=sum(int(count) for count in facts["kernel_file"] if count.isdecimal()),
        codename=one_line("".join(facts["codename"])),
        other_releases=tuple(_other_releases(facts["suite"], "".join(facts["codename"]))),
        repository_errors=_errors(facts["repository_error"]),
        apt_errors=errors,
        is_unfinished=bool(facts["unfinished"]),
        has_half_purged_kernel=has_half_purged(facts),
        has_pve_repository=any(name.startswith("pve") for name in facts["component"]),
        kernel=one_line("".join(facts["kernel"])),
        next_kernel=one_line(chosen.removeprefix("-")),
        kernel_pinned=why not in ("", "newest"),
        can_unpin=why == "default" and chosen in facts["pin"],
        kernels=tuple(parse_kernels(facts)),
        restart_requested=bool(facts["restart"]),
        ceph=bool(facts["ceph"]),
    )


def parse_log(done: Completed) -> Log:
    """Parse the output of `log_command` into the state of the run and its new lines."""
    if done.exit_status != 0 or not done.stdout:
        raise _incomplete(done)
    state, *lines = done.stdout.removesuffix("\n").split("\n")
    # A progress display returns to the start of its line.
    return Log(state, [one_line(line.rstrip().rpartition("\r")[2].expandtabs(), 500) for line in lines])


def named_facts(done: Completed) -> Mapping[str, Sequence[str]]:
    """Group the output lines of a script by their first word, the name of a fact. Others give an empty list.

    Raises `ClusterFailed` if the script failed, or did not print its last line, `end`.
    """
    facts: defaultdict[str, list[str]] = defaultdict(list)
    for line in done.stdout.splitlines():
        name, _, value = line.partition(" ")
        facts[name].append(value)
    if done.exit_status != 0 or "end" not in facts:
        raise _incomplete(done)
    return facts


def _incomplete(done: Completed) -> ClusterFailed:
    """Return the error for a command that failed or whose output is incomplete."""
    return ClusterFailed(done.last_lines or "its reply is incomplete")


def _packages(lines: Sequence[str]) -> Iterator[Package]:
    """Yield the packages that apt's simulation installs or removes, with their old and new versions.

    Raises `ClusterFailed` for such a line that cannot be parsed.
    """
    for line in lines:
        if found := _INSTALLED.match(line) or _REMOVED.match(line):
            name, *versions = (one_line(text or "") for text in found.groups())
            yield Package(name.partition(":")[0], *versions)
        elif line.startswith(("Inst ", "Remv ")):
            raise ClusterFailed(f"provd does not understand the plan of apt: {one_line(line)}")


def _errors(lines: Sequence[str]) -> tuple[str, ...]:
    """Return up to `MOST_ERRORS` of apt's error messages, without their prefix.

    The last line only says that there was an error, so it is used only if there is no other.
    """
    named = [line.partition(": ")[2] for line in lines[:-1] if "Some index files failed" not in line]
    return tuple(one_line(line, 300).rstrip(".") for line in (named or lines[-1:])[:MOST_ERRORS])


def _bytes(pattern: str, text: str) -> int:
    """Return in bytes the size that `pattern` finds in apt's output, like `1.5 MB`, or 0 for no match."""
    found = re.search(pattern, text)
    if found is None:
        return 0
    unit: int = 1000 ** " kMGTP".index(found[2] or " ")
    return round(float(found[1].replace(",", "")) * unit)


def _other_releases(lines: Sequence[str], codename: str) -> list[str]:
    """Return the repositories that are for another Debian release than `codename`, as `SUITE (SITE)`."""
    suites = (found for line in lines if (found := _SUITE.fullmatch(line)))
    return sorted({one_line(f"{suite[1]} ({suite[2]})") for suite in suites if codename != suite[1]})


def _space(lines: Sequence[str]) -> Iterator[Space]:
    """Yield the free space of each path, from lines of path, file system, free blocks and block size."""
    for line in lines:
        if found := re.fullmatch(r"(\S+) (\w+) (\d+) (\d+)", line):
            yield Space(found[1], found[2], int(found[3]) * int(found[4]))
