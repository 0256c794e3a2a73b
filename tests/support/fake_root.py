"""A directory that replaces `/` for the commands that provd runs over SSH."""

import os
from pathlib import Path

import trio
from attrs import define

from provd.system.ssh.ssh_client import Completed
from support.timeouts import TIMEOUT


@define(eq=False)
class FakeRoot:
    root: Path
    shell: str = "sh"

    def put(self, name: str, text: str, mode: int = 0o600) -> Path:
        path = self.root / name
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_text(text)
        path.chmod(mode)
        return path

    def read(self, name: str) -> str:
        return (self.root / name).read_text()

    def files(self, *but: str) -> dict[str, str]:
        """The contents of all files except those in the directories `but`."""
        found = {str(path.relative_to(self.root)): path for path in self.root.rglob("*") if path.is_file()}
        return {
            name: path.read_text(errors="replace") for name, path in found.items() if not name.startswith(but)
        }

    def program(self, name: str, body: str = "") -> None:
        """Add a program that records its calls. It takes precedence over those of this computer."""
        head = '#!/bin/sh\nprintf "%s\\n" "${0##*/} $*" >>"$PROVD_ROOT/run/calls"\n'
        self.put(f"usr/local/bin/{name}", head + body, 0o755)
        self.put("run/calls", "")

    def calls(self) -> list[str]:
        return self.read("run/calls").splitlines()

    async def run(self, command: str, stdin: bytes = b"") -> Completed:
        with trio.fail_after(TIMEOUT):
            done = await trio.run_process(
                [self.shell, "-c", command],
                stdin=stdin,
                capture_stdout=True,
                capture_stderr=True,
                check=False,
                cwd=self.root,
                env={
                    "PROVD_ROOT": str(self.root),
                    "PATH": f"{self.root}/usr/local/bin:{os.environ['PATH']}",
                },
            )
        return Completed(done.returncode, done.stdout.decode(), done.stderr.decode())
