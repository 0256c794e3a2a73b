"""The list of what is protected: on the page and in the documentation."""

from pathlib import Path

from attrs import evolve

from provd.config.provisioning import Config, HttpsSection, NewMachines
from provd.web.admin.security import answer_files, network_isolation_steps, protected_and_exposed
from support.example_config import example_config

DOCUMENT = Path(__file__).parents[4] / "deploy" / "docs" / "security.md"


def secure(directory: Path) -> Config:
    """The default configuration of a daemon that runs."""
    config = example_config(directory)
    server = evolve(config.server, public_url="http://127.0.0.1:8080")
    https = HttpsSection(url="https://provd")
    return evolve(config, server=server, https=https, certificate_fingerprint="AB")


def names(config: Config) -> set[str]:
    """What is not protected."""
    return {check.name for check in protected_and_exposed(config)[1]}


def test_the_documentation_lists_what_the_default_configuration_does_not_protect(tmp_path: Path) -> None:
    _, exposed = protected_and_exposed(secure(tmp_path))
    lines = [f"- **{check.name}**: {check.message} {check.advice}" for check in exposed]
    assert "\n".join(lines) in DOCUMENT.read_text()


def test_the_documentation_has_the_steps_to_close_a_network(tmp_path: Path) -> None:
    steps = network_isolation_steps(example_config(tmp_path)).items()
    lines = [f"{number}. **{name}.** {sentence}" for number, (name, sentence) in enumerate(steps, start=1)]
    assert "\n".join(lines) in DOCUMENT.read_text()


def test_the_list_follows_the_configuration(tmp_path: Path) -> None:
    config = secure(tmp_path)
    always = {"PXE boot", "Cluster nodes"}
    assert names(config) == always
    weak = evolve(
        config,
        server=evolve(config.server, auth=False),
        https=HttpsSection(enabled=False),
        certificate_fingerprint="",
        identity=NewMachines.TRUST,
    )
    assert names(weak) == always | {"Sign-in", "Dashboard and API", "Answer files", "New machines"}


def test_an_https_url_is_not_called_http(tmp_path: Path) -> None:
    config = secure(tmp_path)
    check = answer_files(evolve(config, server=evolve(config.server, public_url="https://provd.example")))
    assert check.result == "warning"
    assert "over HTTPS, but" in check.message
    assert config.server.public_url in check.advice.replace("ADDRESS", "127.0.0.1")
