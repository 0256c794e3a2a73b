"""Root's line in /etc/shadow of a simulated machine."""

import subprocess
from functools import cache
from pathlib import Path


@cache
def hashed(password: str, salt: str = "provdlab") -> str:
    """Return the SHA-512 hash of crypt(5)."""
    command = ["openssl", "passwd", "-6", "-salt", salt, "-stdin"]
    return subprocess.run(
        command, input=f"{password}\n", capture_output=True, text=True, check=True
    ).stdout.strip()


def write(root: Path, password_hash: str) -> None:
    (root / "etc/shadow").write_text(f"root:{password_hash}:20000:0:99999:7:::\n")
    (root / "etc/shadow").chmod(0o640)


def accepts(root: Path, password: str) -> bool:
    """Whether the file has this password for root. Only SHA-512 is supported."""
    file = root / "etc/shadow"
    lines = file.read_text().splitlines() if file.exists() else []
    stored = next((line.split(":")[1] for line in lines if line.startswith("root:$6$")), "")
    return bool(stored and password) and stored == hashed(password, stored[3:].rpartition("$")[0])
