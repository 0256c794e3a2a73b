"""Reads all that a node has on its disk. It shares no code with provd."""

import os
import re
import stat
import struct
from collections import defaultdict
from collections.abc import Iterator, Mapping
from hashlib import file_digest
from pathlib import Path

from attrs import Factory, evolve, frozen

from components.nodes.installation import is_part_of_installation
from components.nodes.node import Node

ACL_USER = 2
ACL_GROUP = 8
FIRST_PERSON = 1000
"""Lower numbers of users and groups depend on the order in which packages were installed."""

_DIGESTS: dict[tuple[str, int, int], str] = {}
"""MD5, as dpkg has it. All nodes share most of their files."""


@frozen
class File:
    type: str = "-"
    """As in `ls -l`."""
    content: str = ""
    """A digest, or the target of a link."""
    mode: int = 0o644
    owner: str = "root:root"
    attributes: tuple[str, ...] = ()
    """ACLs and capabilities."""
    hard_links: tuple[str, ...] = ()


@frozen
class Package:
    version: str = "1.0"
    hold: bool = False
    manual: bool = True


@frozen
class System:
    files: Mapping[str, File] = Factory(dict)
    packages: Mapping[str, Package] = Factory(dict)
    facts: Mapping[tuple[str, str], str] = Factory(dict)
    """The content of databases such as /etc/passwd, by kind and name."""
    needed_by: Mapping[str, set[str]] = Factory(dict)
    owners: Mapping[str, set[str]] = Factory(dict)
    """The packages that bring each path. None for a file that was changed or deleted."""


def survey(node: Node) -> System:
    facts = dict(_accounts(node.root)) | dict(_settings(node))
    files = _files(node)
    status = [
        dict(re.findall(r"(?m)^(\S+): ?(.*(?:\n .*)*)", paragraph))
        for paragraph in (node.root / "var/lib/dpkg/status").read_text().strip().split("\n\n")
    ]
    installed = [
        package for package in status if not package["Status"].endswith(("config-files", "not-installed"))
    ]
    automatic = node.sh("apt-mark showauto").split()
    packages = {
        package["Package"]: Package(
            package["Version"] + ("" if package["Status"].endswith(" installed") else " (unfinished)"),
            hold=package["Status"].startswith("hold"),
            manual=package["Package"] not in automatic,
        )
        for package in installed
    }
    return System(files, packages, facts, _needed_by(installed), _owners(node.root, status, files))


def _rows(root: Path, name: str) -> list[list[str]]:
    return [line.split(":") for line in (root / "etc" / name).read_text().splitlines()]


def _accounts(root: Path) -> Iterator[tuple[tuple[str, str], str]]:
    groups = _rows(root, "group")
    passwords = {row[0]: row[1] for row in _rows(root, "shadow")}
    passwords["root"] = "from the installer"
    for name, _, number, members in groups:
        yield ("group", name), number if int(number) >= FIRST_PERSON else "system"
        for member in filter(None, members.split(",")):
            yield ("membership", f"{member} in {name}"), "set"
    for name, _, number, group, *rest in _rows(root, "passwd"):
        own = next((row[0] for row in groups if row[2] == group), group)
        shown = number if int(number) >= FIRST_PERSON else "system"
        yield ("user", name), ":".join([shown, passwords.get(name, ""), own, *rest])


def _settings(node: Node) -> Iterator[tuple[tuple[str, str], str]]:
    for word in node.sh("cat /proc/cmdline").split()[1:]:
        yield ("kernel argument", word), "set"
    for line in node.sh("grep -v CMDLINE /etc/default/grub").splitlines():
        yield ("boot loader setting", line.partition("=")[0]), line
    built = node.sh('! command -v dkms >/dev/null || dkms status -k "$(uname -r)"')
    for name, state in re.findall(r"(?m)^([^/\s]+)/.*: (\w+)", built):
        yield ("driver", name), state
    for line in node.sh("dpkg-statoverride --list || true").splitlines():
        yield ("statoverride", line.split()[3]), line
    for path, target in re.findall(r"(?m)^local diversion of (.*) to (.*)", node.sh("dpkg-divert --list")):
        yield ("diversion", path), target
    for name, mode, _ in map(str.split, node.sh("update-alternatives --get-selections").splitlines()):
        if mode == "manual":
            yield ("choice", f"/etc/alternatives/{name}"), mode


def _files(node: Node) -> dict[str, File]:
    users = {int(row[2]): row[0] for row in _rows(node.root, "passwd")}
    groups = {int(row[2]): row[0] for row in _rows(node.root, "group")}
    files = {}
    inodes = defaultdict(list)
    waiting = [""]
    while waiting:
        directory = waiting.pop()
        for name in os.listdir(f"{node.root}{directory}"):
            if is_part_of_installation(path := f"{directory}/{name}"):
                continue
            real = f"{node.root}{path}"
            found = os.lstat(real)
            kind = stat.filemode(found.st_mode)[0]
            if kind == "d":
                waiting.append(path)
            elif found.st_nlink > 1:
                inodes[found.st_ino].append(path)
            files[path] = File(
                kind,
                _content(node, path, found) if kind == "-" else os.readlink(real) if kind == "l" else "",
                stat.S_IMODE(found.st_mode),
                f"{users.get(found.st_uid, found.st_uid)}:{groups.get(found.st_gid, found.st_gid)}",
                tuple(_attributes(real, users, groups)),
            )
    for paths in inodes.values():
        for path in paths:
            files[path] = evolve(files[path], hard_links=tuple(sorted(set(paths) - {path})))
    return files


def _content(node: Node, path: str, found: os.stat_result) -> str:
    if re.fullmatch(r"/etc/(aliases|postfix/\w+)\.db", path):  # Each build has other bytes.
        return node.sh(
            f"postmap -s hash:{path.removesuffix('.db')} 2>/dev/null | grep -v ^YP_ | sort | md5sum"
        )
    if path == "/etc/ssl/certs/ca-certificates.crt":
        return node.sh(f"sort {path} | md5sum")
    key = (path, found.st_size, found.st_ctime_ns)
    if key not in _DIGESTS:
        with open(f"{node.root}{path}", "rb") as file:
            _DIGESTS[key] = file_digest(file, "md5").hexdigest()
    return _DIGESTS[key]


def _attributes(path: str, users: Mapping[int, str], groups: Mapping[int, str]) -> Iterator[str]:
    for name in sorted(os.listxattr(path, follow_symlinks=False)):
        value = os.getxattr(path, name, follow_symlinks=False)
        if name.startswith("system.posix_acl"):
            entries = struct.iter_unpack("<HHI", value[4:])
            names = {ACL_USER: users, ACL_GROUP: groups}
            yield f"{name}=" + ",".join(
                f"{tag}:{names[tag].get(number, number) if tag in names else ''}:{rights}"
                for tag, rights, number in entries
            )
        else:
            yield f"{name}={value.hex()}"


def _needed_by(installed: list[dict[str, str]]) -> Mapping[str, set[str]]:
    def names(package: dict[str, str], *fields: str) -> list[str]:
        return re.findall(r"(?:^|[,|]) *([^\s,:]+)", ",".join(filter(None, map(package.get, fields))))

    users = defaultdict(set)
    for listed_package in installed:
        for name in names(listed_package, "Pre-Depends", "Depends", "Recommends"):
            users[name].add(listed_package["Package"])
    return {
        package["Package"]: {user for name in names(package, "Package", "Provides") for user in users[name]}
        for package in installed
    }


def _owners(root: Path, status: list[dict[str, str]], files: Mapping[str, File]) -> Mapping[str, set[str]]:
    info = root / "var/lib/dpkg/info"
    owners = defaultdict(set)
    digests = {
        path: digest
        for package in status
        for path, digest in re.findall(r"(?m)^ (/\S+) (\w{32})", package.get("Conffiles", ""))
    }
    for sums in info.glob("*.md5sums"):
        digests |= {f"/{line[34:]}": line[:32] for line in sums.read_text().splitlines()}
    for listed in info.glob("*.list"):
        for path in listed.read_text().splitlines():
            is_intact = path in files and digests.get(path) in (None, files[path].content)
            owners[path] |= {listed.stem.partition(":")[0]} if is_intact else set()
    return dict(owners)
