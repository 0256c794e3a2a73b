"""Compares the old and the new system with what the forecast has announced. It shares no code with provd."""

import re
from collections.abc import Iterator, Mapping
from functools import cached_property
from posixpath import dirname

from attrs import asdict, evolve, frozen, has

from components.nodes.announcement import ARCHIVED, CHANGES, LOST, Announcement, shown
from components.nodes.installation import BUILT_FROM
from components.nodes.survey import System

TOO_COARSE = ("/", "/usr/", "/etc/", "/var/")


@frozen(order=True)
class Finding:
    kind: str
    subject: str
    """A path, or the name of a package, an account or a step."""
    detail: str = ""


def judge(old: System, fresh: System, new: System, forecast) -> list[Finding]:
    """`fresh` is the new system before the restore."""
    case = _Case(old, fresh, new, Announcement.of(forecast, {*old.files, *new.files}))
    return sorted([*case.names(), *case.packages(), *case.facts(), *case.files(), *case.false_losses()])


def _differences(old: Mapping, new: Mapping) -> dict:
    """How each entry differs."""
    return {key: _how(old.get(key), new.get(key)) for key in {*old, *new} if old.get(key) != new.get(key)}


def _how(old, new) -> str:
    if old is None or new is None:
        return "is missing" if new is None else "is new"
    if not has(type(old)):
        return f"was {old}, is {new}"
    return ", ".join(
        "has other content" if key == "content" else f"{key} was {_value(key, was)}, is {_value(key, now)}"
        for (key, was), now in zip(asdict(old).items(), asdict(new).values(), strict=True)
        if was != now
    )


def _value(key: str, value) -> str:
    return f"{value:o}" if key == "mode" else str(value)


@frozen(slots=False)
class _Case:
    old: System
    fresh: System
    new: System
    said: Announcement

    @cached_property
    def other_files(self) -> Mapping[str, str]:
        return _differences(self.old.files, self.new.files)

    @cached_property
    def other_packages(self) -> Mapping[str, str]:
        return _differences(self.old.packages, self.new.packages)

    @cached_property
    def other_facts(self) -> Mapping[tuple[str, str], str]:
        return _differences(self.old.facts, self.new.facts)

    def finding(self, name: str, subject: str, detail: str) -> Finding:
        return Finding("false promise" if self.said.promises(name) else "unannounced", subject, detail)

    def names(self) -> Iterator[Finding]:
        for name, lists in self.said.lists.items():
            if len(lists - {CHANGES}) > 1:
                yield Finding("in two lists", name, " and ".join(sorted(lists - {CHANGES})))
            if name in TOO_COARSE:
                yield Finding("too coarse", name)

    def packages(self) -> Iterator[Finding]:
        announced = set(filter(self.said.warns_of, self.other_packages))
        while more := {
            name for name in self.other_packages.keys() - announced if self.follows(name, announced)
        }:
            announced |= more
        for name in self.other_packages.keys() - announced:
            yield self.finding(name, name, f"package: {self.other_packages[name]}")

    def follows(self, name: str, announced: set[str]) -> bool:
        """Whether a package is only there because announced ones need it."""
        systems = [system for system in (self.old, self.new) if name in system.packages]
        if self.said.promises(name) or any(
            system.packages[name].manual or system.packages[name].hold for system in systems
        ):
            return False
        users = {user for system in systems for user in system.needed_by.get(name, ())}
        return bool(users) and users <= announced

    def facts(self) -> Iterator[Finding]:
        for (kind, name), how in self.other_facts.items():
            names = name.split(" in ") if kind == "membership" else [name]
            if kind in ("kernel argument", "boot loader setting"):
                names += ["/etc/default/grub", self.old.facts.get((kind, name), "")]
            if not any(map(self.said.warns_of, names)) and not self.follows_files(kind, name):
                yield self.finding(name, name, f"{kind}: {how}")

    def follows_files(self, kind: str, name: str) -> bool:
        """Whether a driver or a chosen alternative differs because its files do, which are judged."""
        if kind == "driver":
            return any(path.startswith(f"/usr/src/{name}-") for path in self.other_files)
        return kind == "choice" and self.follows_target(name)

    def files(self) -> Iterator[Finding]:
        parents = {dirname(path) for path in (*self.old.files, *self.new.files)}
        for path, how in self.other_files.items():
            name = next(self.said.names_for(path), "")
            if self.said.promises(name) and name == shown(path):
                yield Finding("false promise", path, how)
            elif path in parents and how in ("is missing", "is new"):
                continue  # The files in this directory are judged.
            elif self.is_of_other_package(path) or self.is_built(path):
                continue
            elif not self.said.warns_of(name):
                yield self.finding(name if path in self.old.files else "", path, how)
            elif name in self.said.quiet and self.is_owners(path):
                yield Finding("hidden", path, how)

    def is_owners(self, path: str) -> bool:
        """Whether a file of the old system has content that no installation has."""
        old = self.old.files.get(path)
        fresh = self.fresh.files.get(path)
        return bool(old and old.type == "-" and old.content != (fresh and fresh.content))

    def is_of_other_package(self, path: str) -> bool:
        """Whether a file differs only because its package does, which is judged."""
        old = self.old.files.get(path)
        new = self.new.files.get(path)
        if old and new and evolve(old, content=new.content) != new:
            return False
        systems = [system for system in (self.old, self.new) if path in system.files or path in system.owners]
        return all(any(map(self.has_other_version, system.owners.get(path, ()))) for system in systems)

    def has_other_version(self, name: str) -> bool:
        old, new = (system.packages.get(name) for system in (self.old, self.new))
        return (old and old.version) != (new and new.version)

    def follows_target(self, path: str) -> bool:
        """Whether a link of update-alternatives leads to a file that differs, which is judged."""
        links = [system.files[path] for system in (self.old, self.new) if path in system.files]
        targets = [link.content for link in links if "/etc/alternatives/" in path + link.content]
        return any(target in self.other_files for target in targets)

    def is_built(self, path: str) -> bool:
        """Whether a file differs because its source does, which is judged."""
        for pattern, sources in BUILT_FROM.items():
            if found := re.fullmatch(pattern, path):
                for number, text in enumerate(found.groups(), 1):
                    sources = sources.replace(f"\\{number}", re.escape(text))
                return any(map(re.compile(sources).fullmatch, self.other_files))
        return self.follows_target(path)

    def false_losses(self) -> Iterator[Finding]:
        """What the restore has brought back, although the forecast has given it up."""
        differing = {*self.other_packages, *(name for _, name in self.other_facts)}
        differing |= {next(self.said.names_for(path), "") for path in self.other_files}
        found = [(name, name) for name in self.restored("packages")]
        found += [(name, name) for _, name in self.restored("facts")]
        for path in self.restored("files"):
            name = next(self.said.names_for(path), "")
            if name.endswith("/") and self.old.owners.get(path):
                continue  # The name of a directory does not cover the files of packages.
            found.append((name, name if self.old.files[path].type == "d" else path))
        for name, subject in set(found):
            if name in self.said.quiet:
                continue  # The forecast says that the new system creates its own.
            if self.said.lists.get(name, set()) & {ARCHIVED, LOST} and subject not in differing:
                yield Finding("false loss", subject, "is the same in the new system")

    def restored(self, part: str) -> list:
        old, fresh, new = (getattr(system, part) for system in (self.old, self.fresh, self.new))
        return [key for key, value in old.items() if value == new.get(key) != fresh.get(key)]
