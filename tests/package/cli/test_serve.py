"""`provd serve` before the daemon starts."""

from provd.cli.serve import EXIT_FAILED, serve


def test_names_the_key_of_a_state_directory_that_it_cannot_create(tmp_path, capsys):
    config = tmp_path / "provisioning.yaml"
    config.touch(mode=0o600)
    config.write_text(
        f"server: {{public_url: 'http://127.0.0.1:8080'}}\npaths: {{state_dir: {config}/state}}"
    )
    assert serve(["--config", str(config)]) == EXIT_FAILED
    assert f"{config}/state: Not a directory. Set paths.state_dir" in capsys.readouterr().err
