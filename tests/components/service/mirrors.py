"""Local copies of what an installation downloads: wheels, Debian packages and Python.

They are cached in /var/cache/provd-tests, which a container has at the same path.
"""

import json
import os
import re
import shutil
import subprocess
import sys
import tomllib
from collections.abc import Callable
from hashlib import sha256
from pathlib import Path
from tempfile import TemporaryDirectory
from unittest.mock import patch

from packaging.markers import Marker

from deploy.lab.cluster.locked_file import exclusive
from provd.setup import amd64_packages

CHECKOUT = Path(__file__).parents[3]
CACHE = Path("/var/cache/provd-tests")
PYTHON = (CHECKOUT / ".python-version").read_text().strip()
KEYRING = "/usr/share/keyrings/debian-archive-keyring.gpg"
INDEX = """for deb in *.deb; do
    dpkg-deb --field "$deb"
    printf 'Filename: %s\\nSize: %s\\nSHA256: %.64s\\n\\n' "$deb" "$(wc -c <"$deb")" "$(sha256sum "$deb")"
done >Packages"""


def cached(name: str, build: Callable[[Path], None]) -> Path:
    """The directory `name` in the cache. One process builds it if it is missing."""
    CACHE.mkdir(parents=True, exist_ok=True)
    done = CACHE / name
    new = CACHE / f"{name}.new"
    with exclusive(new):
        if not done.exists():
            shutil.rmtree(new, ignore_errors=True)
            new.mkdir()
            build(new)
            new.rename(done)
    return done


def variables() -> dict[str, str]:
    """The environment in which pip and uv use only these copies."""
    links = [str(wheels(CHECKOUT / lock)) for lock in ("requirements.lock", "deploy/uv.lock")]
    return {
        "PIP_NO_INDEX": "1",
        "PIP_FIND_LINKS": " ".join([*links, str(build_backend())]),
        "UV_NO_INDEX": "1",
        "UV_FIND_LINKS": ",".join(links),
        "UV_PYTHON_DOWNLOADS_JSON_URL": str(python_mirror() / "downloads.json"),
    }


def wheels(lock: Path, python: str = PYTHON) -> Path:
    """Wheels of the libraries in a lock file."""
    text = lock.read_text()

    def build(new: Path) -> None:
        wanted = new / "requirements"
        wanted.write_text("\n".join(requirements(text, python)))
        pip_download(new, "--no-deps", "--require-hashes", f"--python-version={python}", f"-r{wanted}")

    return cached(f"libraries-{python}-{digest(text)}", build)


def build_backend() -> Path:
    """Wheels of what pip needs to build provd's own."""
    needed = tomllib.loads((CHECKOUT / "pyproject.toml").read_text())["build-system"]["requires"]
    return cached(f"build-{digest(str(needed))}", lambda new: pip_download(new, *needed))


def pip_download(directory: Path, *arguments: str) -> None:
    pip = (sys.executable, "-m", "pip", "download", "--quiet", "--only-binary=:all:")
    run(*pip, f"--dest={directory}", *arguments)


def requirements(lock: str, python: str):
    """Those for this version, without markers: `pip download` evaluates them for its own Python."""
    for entry in re.split(r"\n(?=\w)", lock):
        _, _, marker = entry.partition("\\")[0].partition(";")
        if not marker or Marker(marker).evaluate({"python_full_version": f"{python}.0"}):
            yield entry.replace(f";{marker}", "")


def python_mirror() -> Path:
    """The Python of the tests with compile_once.py, as an archive, and the list in which uv finds it."""
    hook = Path(__file__).with_name("compile_once.py")
    name = f"python-{digest(sys.version + hook.read_text())}"
    major, minor, micro = sys.version_info[:3]

    def build(new: Path) -> None:
        with TemporaryDirectory() as directory:
            copy = Path(directory, "python")
            unneeded = shutil.ignore_patterns("__pycache__", "include", "share", "openssl.cnf")
            shutil.copytree(sys.base_prefix, copy, symlinks=True, ignore=unneeded)
            shutil.copyfile(hook, copy / f"lib/python{PYTHON}/sitecustomize.py")
            run("tar", "-C", directory, "-cf", f"{new}/python.tar", "python")
        download = {
            "name": "cpython",
            "arch": {"family": "x86_64"},
            "os": "linux",
            "libc": "gnu",
            "major": major,
            "minor": minor,
            "patch": micro,
            "url": (CACHE / name / "python.tar").as_uri(),
        }
        (new / "downloads.json").write_text(json.dumps({name: download}))

    return cached(name, build)


def apt_source(release: str) -> str:
    """A line for sources.list, with the packages of the live system and the boot loaders."""

    def build(new: Path) -> None:
        with TemporaryDirectory() as directory:
            debian = f"deb [signed-by={KEYRING}] http://deb.debian.org/debian {release} main\n"
            with patch.dict(os.environ, APT_CONFIG=apt_config(directory, debian)):
                for package in amd64_packages.download(Path(directory), amd64_packages.PACKAGES):
                    shutil.move(package, new / package.name.replace("%", ""))
        run("sh", "-ec", f"cd {new}; {INDEX}")

    mirror = cached(f"apt-{release}-{digest(str(amd64_packages.PACKAGES))}", build)
    return f"deb [trusted=yes] file:{mirror} ./\n"


def apt_config(directory: str, source: str) -> str:
    """A file for APT_CONFIG in this directory, with which apt uses only this source."""
    sources, settings = Path(directory, "only.list"), Path(directory, "only.conf")
    sources.write_text(source)
    settings.write_text(f'Dir::Etc::sourcelist "{sources}"; Dir::Etc::sourceparts "/dev/null";')
    return str(settings)


def digest(text: str) -> str:
    return sha256(text.encode()).hexdigest()[:12]


def run(*command: str, **environ: str) -> str:
    """What a command on this computer writes. `environ` are more variables for it."""
    ended = subprocess.run(
        command,
        env=os.environ | environ,
        stdin=subprocess.DEVNULL,
        capture_output=True,
        text=True,
        check=False,
    )
    assert ended.returncode == 0, f"{command}: {ended.stdout}{ended.stderr}"
    return ended.stdout
