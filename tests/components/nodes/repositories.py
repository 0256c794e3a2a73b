"""Makes Debian packages and signed apt repositories."""

from collections.abc import Iterable, Iterator, Mapping
from contextlib import contextmanager
from email.utils import formatdate
from hashlib import md5, sha256
from pathlib import Path
from tempfile import TemporaryDirectory

from attrs import Factory, frozen

from components.service.mirrors import run

SH = "#!/bin/sh\n"


@frozen
class Deb:
    name: str
    version: str = "1.0"
    files: Mapping[str, str | bytes] = Factory(dict)
    """Those in /etc are conffiles, and scripts are executable."""
    fields: str = ""
    """More lines for the control file."""
    scripts: Mapping[str, str] = Factory(dict)

    def build(self, directory: Path) -> Path:
        files = {path: file.encode() if isinstance(file, str) else file for path, file in self.files.items()}
        conffiles = [path for path in files if path.startswith("/etc/")]
        fields = (
            f"Package: {self.name}",
            f"Version: {self.version}",
            "Architecture: all",
            "Priority: optional",
            "Maintainer: Tests <tests@example.org>",
            "Installed-Size: 1",
            *self.fields.splitlines(),
            "Description: stand-in",
        )
        control = {
            "control": lines(fields),
            "conffiles": lines(conffiles),
            "md5sums": lines(
                f"{md5(file).hexdigest()}  {path[1:]}"
                for path, file in files.items()
                if path not in conffiles
            ),
            **{name: f"{SH}set -e\n{script}\n" for name, script in self.scripts.items()},
        }
        files |= {f"/DEBIAN/{name}": text.encode() for name, text in control.items() if text}
        deb = directory / f"{self.name}_{self.version}_all.deb"
        directory.mkdir(parents=True, exist_ok=True)
        with TemporaryDirectory() as tree:
            for name, content in files.items():
                path = Path(tree + name)
                path.parent.mkdir(parents=True, exist_ok=True)
                path.write_bytes(content)
                path.chmod(0o755 if content.startswith(b"#!") else 0o644)
            Path(tree).chmod(0o755)
            run("dpkg-deb", "-Znone", "--build", tree, str(deb))
        return deb


@frozen
class Suite:
    address: str
    """The URI without its scheme."""
    name: str
    origin: str
    """Also the name of its key."""
    components: Mapping[str, Iterable[Deb | Path]]
    fields: str = ""
    """More lines for the Release file."""

    def publish(self, web: Path, keys: Keys) -> None:
        top = web / self.address
        release = [f"Origin: {self.origin}", f"Suite: {self.name}", f"Codename: {self.name}"]
        release += [f"Date: {formatdate(usegmt=True)}", "Architectures: amd64", *self.fields.splitlines()]
        release += [f"Components: {' '.join(self.components)}", "SHA256:"]
        for component, packages in self.components.items():
            entries = [_entry(top, top / "pool" / self.name / component, package) for package in packages]
            index = top / "dists" / self.name / component / "binary-amd64/Packages"
            index.parent.mkdir(parents=True)
            size = index.write_bytes("\n".join(entries).encode())
            release.append(f" {_sha256(index)} {size} {component}/binary-amd64/Packages")
        keys.sign(self.origin, lines(release), top / "dists" / self.name / "InRelease")
        (top / "key.gpg").write_bytes(keys.public(self.origin))


def _entry(top: Path, pool: Path, package: Deb | Path) -> str:
    if isinstance(package, Deb):
        deb = package.build(pool)
    else:
        pool.mkdir(parents=True, exist_ok=True)
        deb = pool / package.name.replace("%3a", ".")
        deb.hardlink_to(package)
    place = (f"Filename: {deb.relative_to(top)}", f"Size: {deb.stat().st_size}", f"SHA256: {_sha256(deb)}")
    return run("dpkg-deb", "--field", str(deb)) + lines(place)


@frozen
class Keys:
    """Makes each OpenPGP key when it is first used."""

    home: Path

    def public(self, name: str) -> bytes:
        exported = self.home / f"{name}.gpg"
        if not exported.exists():
            self._gpg("--passphrase=", "--quick-generate-key", name, "ed25519", "sign", "never")
            self._gpg(f"--output={exported}", "--export", f"={name}")
        return exported.read_bytes()

    def sign(self, name: str, text: str, signed: Path) -> None:
        self.public(name)
        (self.home / "text").write_text(text)
        self._gpg(f"--local-user=={name}", f"--output={signed}", "--clearsign", f"{self.home}/text")

    def _gpg(self, *arguments: str) -> None:
        run("gpg", "--batch", f"--homedir={self.home}", *arguments)


@contextmanager
def signing_keys() -> Iterator[Keys]:
    with TemporaryDirectory() as home:
        try:
            yield Keys(Path(home))
        finally:
            run("gpgconf", f"--homedir={home}", "--kill", "gpg-agent")


def lines(every: Iterable[str]) -> str:
    return "".join(f"{line}\n" for line in every)


def _sha256(path: Path) -> str:
    return sha256(path.read_bytes()).hexdigest()
