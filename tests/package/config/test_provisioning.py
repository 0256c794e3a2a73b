"""provisioning.yaml: accepted values, rejected values, and error messages."""

import os
import re
from collections.abc import Callable
from ipaddress import IPv4Address, IPv4Network, IPv6Address
from pathlib import Path

import attrs
import pytest
import yaml
from hypothesis import example, given
from hypothesis import strategies as st

from provd.config.fields import duration, show_duration
from provd.config.provisioning import Config, NewMachines, Unknown, describe, load_config, read_credential
from provd.domain.errors import ConfigError, Invalid
from provd.domain.lifecycle import State
from provd.domain.text.secrets import Secret
from provd.domain.text.untrusted_json import one_line

EXAMPLES = Path(__file__).parents[3] / "deploy" / "examples"
HASH = "$6$c425af27247c49af$" + "A" * 86
FINGERPRINT = ":".join(["AB"] * 32)
MINIMAL = f"""\
server:
  public_url: http://192.168.1.100:8080
pxe:
  interface: eno1
  subnet: 192.168.1.0/24
proxmox:
  existing_node: 192.168.1.10
  join_fingerprint: {FINGERPRINT}
credentials:
  root_password_hash: {HASH}
"""

KEYS = [
    (section.name, key.name)
    for section in attrs.fields(Config)
    if section.type is not None and attrs.has(section.type)
    for key in attrs.fields(section.type)
]

Load = Callable[..., Config]


@pytest.fixture
def load(tmp_path: Path) -> Load:
    """Load a text as provisioning.yaml."""

    def load(content: str | bytes, **environ: str) -> Config:
        path = tmp_path / "provisioning.yaml"
        path.write_bytes(content if isinstance(content, bytes) else content.encode())
        return load_config(path, environ)

    return load


@pytest.fixture
def problems(load: Load, tmp_path: Path) -> Callable[..., list[str]]:
    """The lines of the error, without the directory."""

    def problems(content: str | bytes) -> list[str]:
        with pytest.raises(ConfigError) as caught:
            load(content)
        return str(caught.value).replace(f"{tmp_path}/", "").splitlines()

    return problems


def with_line(section: str, line: str) -> str:
    """The minimal file with another line at the start of a section: line 2 of `server`, 10 of others."""
    if f"{section}:\n" in MINIMAL:
        return MINIMAL.replace(f"{section}:\n", f"{section}:\n  {line}\n")
    return f"{MINIMAL}{section}:\n  {line}\n"


def test_a_minimal_file_gets_the_defaults(load: Load, tmp_path: Path) -> None:
    """Missing keys have the documented values."""
    config = load(MINIMAL)
    assert config.server.auth is True
    assert config.server.listen_host == "0.0.0.0"
    assert config.server.listen_port == 8080
    assert config.pxe.subnet == IPv4Network("192.168.1.0/24")
    assert config.proxmox.existing_node == IPv4Address("192.168.1.10")
    assert config.proxmox.api_port == 8006
    assert config.proxmox.installer_url == ""
    assert config.server.image_url == "http://192.168.1.100:8081"
    assert config.pxe.unknown is Unknown.LOG
    assert config.paths.images_dir == config.paths.state_dir / "images"
    assert config.install.domain == "home.arpa"
    assert config.deadlines.of(State.PXE_READY) == 1800
    assert config.paths.server_types == tmp_path / "server-types.yaml"
    assert config.source == tmp_path / "provisioning.yaml"


def test_https(load: Load, tmp_path: Path) -> None:
    """By default on the same host and port as HTTP."""
    assert load(MINIMAL).dashboard_url == "https://192.168.1.100:8080"
    assert load(f"{MINIMAL}https: off\n").dashboard_url == "http://192.168.1.100:8080"
    config = load(with_line("https", "listen: 0.0.0.0:8443"))
    assert config.dashboard_url == "https://192.168.1.100:8443"
    config = load(with_line("https", "url: https://provd.lan\n  trusted_proxies: [127.0.0.1]"))
    assert config.dashboard_url == "https://provd.lan"
    files = "listen: 0.0.0.0:443\n  certificate_file: a.pem\n  key_file: /b.pem"
    https = load(with_line("https", files)).https
    assert https.certificate_file == tmp_path / "a.pem"
    assert https.key_file == Path("/b.pem")


@pytest.mark.parametrize(
    "lines",
    [
        "server:\n  public_url: http://127.0.0.1:8080",
        "server:\n  public_url: http://localhost:8080",
        "server:\n  public_url: https://provd.lan",
        "server:\n  public_url: http://provd.lan",
        "server:\n  public_url: http://provd.lan:8080\n  listen: 127.0.0.1:8080",
    ],
)
def test_no_https_url_is_guessed_where_it_is_unnecessary_or_may_not_work(load: Load, lines: str) -> None:
    """On this machine, and behind a reverse proxy that provd does not know."""
    config = load(MINIMAL.replace("server:\n  public_url: http://192.168.1.100:8080", lines))
    assert config.dashboard_url == config.server.public_url
    assert not config.shows_own_certificate


@pytest.mark.parametrize(
    ("lines", "said"),
    [
        ("url: http://provd.lan", "url: must begin with https://"),
        (
            "enabled: off\n  listen: 0.0.0.0:443",
            "enabled: is off, so the other keys of this section have no effect: remove them",
        ),
        ("trusted_proxies: [127.0.0.1]", "url: is missing: the URL of the reverse proxy"),
        ("certificate_file: x", "key_file: is missing: the key for https.certificate_file"),
        ("key_file: x", "certificate_file: is missing: the certificate for https.key_file"),
    ],
)
def test_incomplete_https_settings(problems: Callable[..., list[str]], lines: str, said: str) -> None:
    [problem] = problems(with_line("https", lines))
    assert problem.endswith(f": https.{said}")


def test_the_example_is_loadable_and_shows_every_key() -> None:
    """With and without its optional keys."""
    text = (EXAMPLES / "provisioning.yaml").read_text()
    config = load_config(EXAMPLES / "provisioning.yaml", {})
    assert config.server.public_url == "http://192.168.1.100:8080"
    for section, key in KEYS:
        assert re.search(rf"^  #?{key}:", text, re.MULTILINE), f"{section}.{key}"


def test_the_commented_keys_of_the_example_load_too(load: Load) -> None:
    """Uncommented, they have the documented defaults."""
    text = (EXAMPLES / "provisioning.yaml").read_text()
    config = load(re.sub(r"^  #(\w+:|  +\w+:)", r"  \1", text, flags=re.MULTILINE))
    plain = load_config(EXAMPLES / "provisioning.yaml", {})
    assert config.infrastructure.server_type_map == {"compute": "3", "gpu": "7"}
    assert config.notify.keys() == {"phone", "automation"}
    assert config.deadlines == plain.deadlines
    assert config.ssh == plain.ssh
    assert attrs.evolve(config.install, raid=None) == plain.install


@pytest.mark.parametrize(
    ("section", "line", "said"),
    [
        ("server", "public_url2: x", "server.public_url2: is not a key that provd knows; did you mean"),
        ("server", "listen: 8080", "server.listen: '8080' is not an address and port"),
        ("server", "listen: ':8080'", "server.listen: ':8080' is not an address and port"),
        ("server", "listen: 1.2.3.4:70000", "server.listen: '1.2.3.4:70000' is not"),
        ("server", "listen: 1.2.3.256:80", "server.listen: '1.2.3.256:80' is not"),
        ("server", "auth: maybe", "server.auth: must be on or off"),
        ("server", "auth: 1", "server.auth: must be on or off"),
        ("server", "allowed_hosts: [ok, 'a b']", "server.allowed_hosts[1]: 'a b' is not a host name"),
        ("server", "allowed_hosts: nas", "server.allowed_hosts: must be a list"),
        ("notify", "phone: {url: x, events: [red]}", "notify.phone.events[0]: 'red' is not one of"),
        ("notify", "Phone: {url: x}", "notify.Phone: 'Phone' is not a name of"),
        ("notify", "x: {webhook: 'ftp://x/secret'}", "notify.x.webhook: must be an http or https URL"),
        ("notify", "x: {webhook: 'http://x', url: y}", "notify.x.webhook: and url cannot be combined"),
        ("notify", "x: {url: y, secret: z}", "notify.x.secret: is only for a webhook"),
        ("pxe", "enabled: maybe", "pxe.enabled: must be true or false"),
        ("proxmox", "api_port: 0", "proxmox.api_port: must be a port number"),
        ("proxmox", "api_port: true", "proxmox.api_port: must be a port number"),
        ("proxmox", "installer_url: ftp://x", "proxmox.installer_url: 'ftp://x' is not an http or https URL"),
        ("credentials", "root_ssh_keys: [ssh-rsa]", "credentials.root_ssh_keys[0]: 'ssh-rsa' is not an SSH"),
        (
            "credentials",
            "cluster_password_file: [7]",
            "credentials.cluster_password_file: must be text",
        ),
        ("infrastructure", "server_type_map: {a: [1]}", "infrastructure.server_type_map.a: must be the inv"),
        ("infrastructure", "server_type_map: {a: true}", "infrastructure.server_type_map.a: must be the inv"),
        ("install", "timezone: Mars/Phobos", "install.timezone: 'Mars/Phobos' is not a time zone"),
        ("install", "filesystem: ntfs", "install.filesystem: 'ntfs' is not a file system"),
        ("install", "raid: raid7", "install.raid: 'raid7' is not a RAID level"),
        ("install", 'mailto: "a\\nb@c"', "install.mailto: must be one line of printable text"),
        ("ssh", "user: 'root; reboot'", "ssh.user: 'root; reboot' is not a user name"),
        ("deadlines", "joining: 0", "deadlines.joining: must be a duration"),
        ("deadlines", "joining: 8d", "deadlines.joining: must be a duration"),
        ("deadlines", "joining: 169h", "deadlines.joining: must be a duration"),
        ("deadlines", "ready: 1h", "deadlines.ready: is not a key that provd knows"),
    ],
)
def test_errors_have_the_line_and_the_key(
    problems: Callable[..., list[str]], section: str, line: str, said: str
) -> None:
    """And the file and the reason."""
    content = with_line(section, line)
    number = content.splitlines().index(f"  {line}") + 1
    (problem,) = problems(content)
    assert problem.startswith(f"provisioning.yaml:{number}: {said}")


@pytest.mark.parametrize(
    ("old", "new", "said"),
    [
        ("http://192.168.1.100:8080", "http://host/provd", "2: server.public_url: must be a URL without a"),
        (
            "http://192.168.1.100:8080",
            "http://0.0.0.0:8080",
            "2: server.public_url: 'http://0.0.0.0:8080' is",
        ),
        ("http://192.168.1.100:8080", "http://u:p@host", "2: server.public_url: 'http://u:p@host' is not"),
        ("http://192.168.1.100:8080", "http://[::1", "2: server.public_url: 'http://[::1' is not"),
        ("http://192.168.1.100:8080", "http://h:99999", "2: server.public_url: 'http://h:99999' is not"),
        (
            "192.168.1.0/24",
            "192.168.1.7/24",
            "5: pxe.subnet: must be written as network and prefix length: 192",
        ),
        ("192.168.1.0/24", "fd00::/64", "5: pxe.subnet: 'fd00::/64' is not an IPv4 network"),
        ("  interface: eno1\n", "", "3: pxe.interface: is missing"),
        ("eno1", "eno1/../x", "4: pxe.interface: 'eno1/../x' is not the name"),
        (
            "existing_node: 192.168.1.10",
            "existing_node: pve1",
            "7: proxmox.existing_node: 'pve1' is not an IP",
        ),
        ("existing_node: 192.168.1.10", "existing_node:", "7: proxmox.existing_node: is missing"),
        (FINGERPRINT, FINGERPRINT[:-3], "8: proxmox.join_fingerprint: must be a SHA-256 fingerprint"),
        (FINGERPRINT, FINGERPRINT[:-1] + "g", "8: proxmox.join_fingerprint: must be a SHA-256 fingerprint"),
        ("credentials:\n", "credentials: 5\nx:\n", "9: credentials: must be a mapping of keys"),
    ],
)
def test_errors_of_required_keys(problems: Callable[..., list[str]], old: str, new: str, said: str) -> None:
    """A missing key is reported at the line of its section."""
    assert problems(MINIMAL.replace(old, new))[0].startswith(f"provisioning.yaml:{said}")


def test_reports_all_errors_at_once(problems: Callable[..., list[str]]) -> None:
    """Errors of all kinds, ordered by line."""
    content = """\
server: {public_url: x}
pxe: {interfase: eno1}
proxmox: {existing_node: 1.2.3.4}
proxmox: {}
credentials: {root_password_hash: hunter2}
source: /x
"""
    assert [problem.split(": ")[0:2] for problem in problems(content)] == [
        ["provisioning.yaml:1", "server.public_url"],
        ["provisioning.yaml:2", "pxe.interfase"],
        ["provisioning.yaml:3", "proxmox.join_fingerprint"],
        ["provisioning.yaml:4", "proxmox"],
        ["provisioning.yaml:5", "credentials.root_password_hash"],
        ["provisioning.yaml:6", "source"],
    ]


def test_pxe_needs_its_section(problems: Callable[..., list[str]]) -> None:
    """DHCP and TFTP are enabled by default and need an interface and a subnet."""
    content = MINIMAL.replace("pxe:\n  interface: eno1\n  subnet: 192.168.1.0/24\n", "")
    assert [p.split(": ")[1] for p in problems(content)] == ["pxe.interface", "pxe.subnet"]


@pytest.mark.parametrize(
    ("content", "said"),
    [
        ("a\n", "1: must have a mapping"),
        ("- a\n", "1: must have a mapping"),
        ("a: 1\n---\nb: 2\n", "2: but found another document"),
        ("a: 1\nb: *x\n", "2: has an alias of no complete value"),
        ("a:\n  b: !!python/object/apply:os.system [id]\n", "2: YAML tags are not supported"),
        ("a: [1\n", "2: "),
        ("a:\n\tb: 1\n", "2: "),
        ("a: " + "[" * 50_000, "1: is nested too deep"),
        ("a: " + "{a: " * 50_000, "1: is nested too deep"),
        ('a: "\\U00110000"\n', "1: is not YAML"),
        ("a: b\nc: \x00\n", "2: has the character U+0000, which YAML does not allow"),
        (b"a: b\nc: \xff\n", "2: is not UTF-8 text"),
        ("#" * (256 * 1024 + 1), " cannot be read: larger than 262144 bytes"),
    ],
)
def test_rejects_other_yaml(problems: Callable[..., list[str]], content: str | bytes, said: str) -> None:
    """The file must be a single plain mapping. The error has one line with the position."""
    (problem,) = problems(content)
    assert problem.startswith(f"provisioning.yaml:{said}")


@pytest.mark.parametrize("kind", ["missing", "folder", "fifo"])
def test_rejects_missing_and_special_files(tmp_path: Path, kind: str) -> None:
    """Without blocking."""
    path = tmp_path / "provisioning.yaml"
    {"missing": lambda _: None, "folder": os.mkdir, "fifo": os.mkfifo}[kind](path)
    with pytest.raises(ConfigError, match="cannot be read"):
        load_config(path, {})


YAML_PIECES = st.sampled_from(
    [
        *"\n\n\n  ::--[]{},#&*!|>'\"%@`\t\\",
        "server:",
        "pxe:",
        "listen",
        "key",
        "~",
        "yes",
        "12:30",
        "<<",
        "\U0001f600",
    ]
)


@given(
    st.one_of(
        st.binary(max_size=300), st.lists(YAML_PIECES | st.text(max_size=3)).map("".join).map(str.encode)
    )
)
@example(b'a: "\\ud800"')
@example(b"%YAML " + b"9" * 5000 + b".1\n---\na: 1")
@example(b"? {a: b}\n: 1")
@example(b"server: {<<: {a: 1}}")
@example(b"= : 1\nserver: =")
@example(b"server: 2026-99-99")
def test_random_bytes_raise_only_config_error(
    tmp_path_factory: pytest.TempPathFactory, content: bytes
) -> None:
    """With a printable message."""
    path = tmp_path_factory.getbasetemp() / "fuzzed.yaml"
    path.write_bytes(content)
    refusal = refusal_of(path)
    assert all(one_line(line, 10_000) == line for line in refusal.split("\n"))


def refusal_of(path: Path) -> str:
    try:
        load_config(path, {})
    except ConfigError as exc:
        return str(exc)
    return ""


VALUES = st.recursive(
    st.none() | st.booleans() | st.integers() | st.floats() | st.text(max_size=20),
    lambda inner: st.lists(inner, max_size=3) | st.dictionaries(st.text(max_size=5), inner, max_size=3),
    max_leaves=4,
)


@given(key=st.sampled_from(KEYS), value=VALUES)
def test_random_values_raise_only_config_error(
    tmp_path_factory: pytest.TempPathFactory, key: tuple[str, str], value: object
) -> None:
    """The error names the key."""
    document = yaml.safe_load(MINIMAL)
    document.setdefault(key[0], {})[key[1]] = value
    path = tmp_path_factory.getbasetemp() / "valued.yaml"
    path.write_text(yaml.safe_dump(document, allow_unicode=True), encoding="utf-8", errors="surrogatepass")
    assert all(".".join(key) in line for line in refusal_of(path).splitlines())


@given(st.integers(1, 7 * 24 * 3600))
def test_reads_its_own_durations(seconds: int) -> None:
    """`describe` prints them in a format that the parser accepts."""
    assert duration(show_duration(float(seconds))) == seconds


@pytest.mark.parametrize(
    ("written", "seconds"), [("90s", 90), ("30m", 1800), ("2h", 7200), (45, 45), (0.05, 0.05), ("1.5h", 5400)]
)
def test_durations(written: object, seconds: float) -> None:
    """Seconds, minutes, hours, or a number of seconds."""
    assert duration(written) == seconds


@pytest.mark.parametrize("written", ["", "h", "-1s", "1h30", "30m1h", "inf", "nan", True, None, [], 10**9])
def test_rejects_invalid_durations(written: object) -> None:
    """Negative, infinite, too long or unreadable ones."""
    with pytest.raises(Invalid):
        duration(written)


@pytest.mark.parametrize(
    "written", ["ab" * 32, "AB" * 32, ":".join(["ab"] * 32), f'"{FINGERPRINT}"', ":".join(["aB"] * 32)]
)
def test_fingerprints_are_normalized(load: Load, written: str) -> None:
    """Upper or lower case, with or without colons, become upper-case pairs."""
    assert load(MINIMAL.replace(FINGERPRINT, written)).proxmox.join_fingerprint == FINGERPRINT


def test_a_fingerprint_can_have_digits_only(load: Load) -> None:
    """YAML 1.1 reads digits with colons as a base-60 number. Here it is text."""
    digits = ":".join(["11"] * 32)
    assert load(MINIMAL.replace(FINGERPRINT, digits)).proxmox.join_fingerprint == digits


@pytest.mark.parametrize(
    ("written", "auth"), [("on", True), ("off", False), ("'off'", False), ("false", False), ("true", True)]
)
def test_auth_is_on_or_off(load: Load, written: str, auth: bool) -> None:
    """YAML reads a bare `off` as a boolean. Both spellings work."""
    assert load(with_line("server", f"auth: {written}")).server.auth is auth


def test_accepts_ipv6_addresses(load: Load) -> None:
    """For every address."""
    content = with_line("server", "listen: '[::]:80'").replace("192.168.1.100:8080", "[fd00::5]:8080/")
    config = load(content.replace("existing_node: 192.168.1.10", "existing_node: fd00::10"))
    assert config.server.listen_host == "::"
    assert config.server.listen_port == 80
    assert config.server.public_url == "http://[fd00::5]:8080"
    assert config.proxmox.existing_node == IPv6Address("fd00::10")


def test_host_headers(load: Load) -> None:
    """The public URL, the names of this machine, and those in the file. Default ports are omitted."""
    server = load(with_line("server", "allowed_hosts: [NAS.lan, proxy.lan:444, '[fd00::1]']")).server
    assert server.host_headers == {
        "192.168.1.100:8080",
        "localhost:8080",
        "127.0.0.1:8080",
        "[::1]:8080",
        "nas.lan",
        "nas.lan:8080",
        "proxy.lan:444",
        "[fd00::1]",
        "[fd00::1]:8080",
    }
    behind_tls = load(MINIMAL.replace("http://192.168.1.100:8080", "https://Provd.example")).server
    assert behind_tls.host_headers >= {"provd.example", "provd.example:443", "localhost:8080"}


def test_an_empty_section_is_a_section_of_defaults(load: Load) -> None:
    """For example if all its keys are commented out."""
    assert load(f"{MINIMAL}install:\nssh:\ndeadlines:\n").install == load(MINIMAL).install


def test_new_machines_are_confirmed_unless_the_lab_is_closed(
    load: Load, problems: Callable[..., list[str]]
) -> None:
    assert load(MINIMAL).identity is NewMachines.CONFIRM
    assert load(f"{MINIMAL}identity: trust-first-use\n").identity is NewMachines.TRUST
    [line] = problems(f"{MINIMAL}identity: off\n")
    assert line.startswith("provisioning.yaml:11: identity: ")


def test_the_state_directory(load: Load, tmp_path: Path) -> None:
    """The file overrides systemd's directory, which overrides the default. Relative to the file."""
    assert load(MINIMAL).paths.state_dir == Path("/var/lib/provd")
    assert load(MINIMAL, STATE_DIRECTORY="/a:/b").paths.state_dir == Path("/a")
    named = with_line("paths", "state_dir: state")
    assert load(named, STATE_DIRECTORY="/a").paths.state_dir == tmp_path / "state"


def test_describe_shows_everything_but_secrets(load: Load) -> None:
    """The output is a valid configuration except for the hidden secret."""
    config = load(with_line("infrastructure", "server_type_map: {gpu: 7}"))
    shown = describe(config)
    assert HASH not in shown
    assert HASH not in repr(config)
    again = load(shown.replace("'***'", HASH))
    assert again == config


def test_an_invalid_hash_is_not_shown(problems: Callable[..., list[str]]) -> None:
    """It can be a plain password, which must not appear in a terminal or log."""
    for password in ("hunter2", "!hunter2!x", "'hunter2", "{hunter2", "[hunter2, 1", "hunter2: x"):
        assert "hunter2" not in str(problems(MINIMAL.replace(HASH, password)))


# --- credentials from files ---


def credential(folder: Path, content: bytes, mode: int = 0o600) -> Path:
    path = folder / "cluster-password"
    path.write_bytes(content)
    path.chmod(mode)
    return path


@pytest.mark.parametrize(
    ("content", "secret"),
    [(b"geheim", "geheim"), (b"geheim\n", "geheim"), (b"a b \r\n", "a b "), ("ü".encode(), "ü")],
)
def test_a_credential_is_a_file_without_its_last_line_break(
    tmp_path: Path, content: bytes, secret: str
) -> None:
    """Editors add the line break. Spaces belong to the secret."""
    assert read_credential(credential(tmp_path, content), "cluster-password", None) == Secret(secret)


def test_a_configured_file_overrides_the_systemd_credential(tmp_path: Path) -> None:
    """Without either there is no credential."""
    (tmp_path / "own").mkdir()
    own = credential(tmp_path / "own", b"own")
    credential(tmp_path, b"given", 0o440)
    assert read_credential(own, "cluster-password", tmp_path) == Secret("own")
    assert read_credential(None, "cluster-password", tmp_path) == Secret("given")
    assert read_credential(None, "infrastructure-token", tmp_path) is None
    assert read_credential(None, "cluster-password", None) is None


@pytest.mark.parametrize(
    ("content", "mode"),
    [
        (b"", 0o600),
        (b"\n", 0o600),
        (b"a\nb\n", 0o600),
        (b"\xff", 0o600),
        (b"x" * 5000, 0o600),
        (b"x", 0o640),
        (b"x", 0o604),
    ],
)
def test_rejects_invalid_credentials(tmp_path: Path, content: bytes, mode: int) -> None:
    """Empty, of several lines, binary, too big, or readable by others. The error does not show them."""
    with pytest.raises(ConfigError) as caught:
        read_credential(credential(tmp_path, content, mode), "cluster-password", None)
    assert str(tmp_path / "cluster-password") in str(caught.value)
    assert "xxxx" not in str(caught.value)


def test_a_configured_credential_must_exist(tmp_path: Path) -> None:
    """A missing file is an error."""
    with pytest.raises(ConfigError, match="cannot be read"):
        read_credential(tmp_path / "nothing", "cluster-password", None)


def test_relative_credential_files_lie_beside_the_configuration(load: Load, tmp_path: Path) -> None:
    """They do not depend on the working directory."""
    config = load(with_line("credentials", "cluster_password_file: secrets/pw"))
    assert config.credentials.cluster_password_file == tmp_path / "secrets/pw"


def test_the_limit_for_archives_needs_a_unit(load: Load, problems: Callable[..., list[str]]) -> None:
    for text, size in {"0": 0, "500MiB": 500 << 20, "2 GiB": 2 << 30}.items():
        assert load(with_line("proxmox", f"archive_limit: {text}")).proxmox.archive_limit == size
    assert "must be a size" in "".join(problems(with_line("proxmox", "archive_limit: 4")))
