"""A directory in which the real apt and dpkg work."""

import os
import subprocess
from hashlib import sha256

from support.timeouts import TIMEOUT

KILLS_DPKG_ONCE = '#!/bin/sh\n! rm "$DPKG_ROOT/kill-{script}" 2>/dev/null || kill -9 $PPID\n'
OPTIONS = "--force-not-root --force-script-chrootless --force-confold --log=/dev/null"
DIRECTORIES = "repository etc/apt/apt.conf.d var/lib/dpkg var/lib/apt/lists var/cache/apt var/log/apt"


class Debian:
    def __init__(self, root):
        self.root = root
        self.options = [f"--root={root}", *OPTIONS.split()]
        for name in DIRECTORIES.split():
            (root / name).mkdir(parents=True)
        (root / "var/lib/dpkg/status").touch()
        (root / "etc/apt/sources.list").write_text(f"deb [trusted=yes] file:{root}/repository ./\n")
        (root / "apt.conf").write_text(
            f'Dir "{root}"; Dir::State::status "{root}/var/lib/dpkg/status"; APT::Get::Assume-Yes "true";\n'
            'APT::Sandbox::User "root"; DPkg::Use-Pty "false"; DPkg::Inhibit-Shutdown "false";\n'
            + "".join(f'DPkg::Options:: "{option}";\n' for option in self.options)
        )

    def run(self, command, *, check=True):
        program, *words = command.split()
        return subprocess.run(
            [program, *(self.options if program == "dpkg" else ()), *words],
            env=os.environ | {"APT_CONFIG": str(self.root / "apt.conf")},
            cwd=self.root,
            stdin=subprocess.DEVNULL,
            stdout=subprocess.PIPE,
            text=True,
            check=check,
            timeout=TIMEOUT,
        ).stdout

    def offer(self, version):
        """`server` needs `library` in the same version."""
        index = ""
        for name, depends in (("library", ""), ("server", f"Depends: library (= {version})\n")):
            control = f"Package: {name}\nVersion: {version}\nArchitecture: all\n{depends}"
            control += "Maintainer: none\nDescription: test\n"
            files = {
                "DEBIAN/control": control,
                "DEBIAN/conffiles": f"/etc/{name}\n",
                "DEBIAN/preinst": KILLS_DPKG_ONCE.format(script=f"{name}.preinst"),
                "DEBIAN/postinst": KILLS_DPKG_ONCE.format(script=f"{name}.postinst"),
                f"etc/{name}": "the default",
                f"opt/{name}": version,
            }
            for path, text in files.items():
                file = self.root / name / path
                file.parent.mkdir(parents=True, exist_ok=True)
                file.write_text(text)
                file.chmod(0o755)
            self.run(f"dpkg-deb --build --nocheck {name} repository/{name}.deb")
            built = (self.root / f"repository/{name}.deb").read_bytes()
            index += (
                f"{control}Filename: {name}.deb\nSize: {len(built)}\nSHA256: {sha256(built).hexdigest()}\n\n"
            )
        (self.root / "repository/Packages").write_text(index)
        self.run("apt-get update")
