"""What the workflow publishes, and when. git is real, and a script stands in for Docker."""

import os
import subprocess
from pathlib import Path

import pytest
import yaml

from deploy.lab.machine.root_directory import write_file

CHECKOUT = Path(__file__).parents[2]
JOBS = yaml.safe_load((CHECKOUT / ".github/workflows/provd.yaml").read_text())["jobs"]
IMAGE = "git.example.org/homelab/provd"
DOCKER = """#!/bin/sh
case $1 in
    "$FAILS") exit 1 ;;
    image) echo "$PUBLISHED" ;;
    push) echo "$2" >>pushed ;;
esac
"""


@pytest.fixture
def publish(tmp_path):
    """Runs the script in a repository with three commits. Returns the process and the pushed names."""
    write_file(tmp_path / "docker", DOCKER, 0o755)
    write_file(tmp_path / "provd/__init__.py", '__version__ = "1.2.3"\n')
    write_file(tmp_path / "pushed", "")
    environ = {
        "PATH": f"{tmp_path}:{os.environ['PATH']}",
        "TOKEN": "secret",
        "GITHUB_ACTOR": "owner",
        "GITHUB_SERVER_URL": "https://git.example.org",
        "GITHUB_REPOSITORY": "Homelab/provd",
        "GITHUB_REF": "refs/heads/main",
    }

    def git(arguments):
        return subprocess.check_output(["git", *arguments.split()], cwd=tmp_path, env=environ, text=True)

    git("init -b main")
    git("remote add origin .")
    for _ in range(3):
        git("-c user.name=owner -c user.email=owner@example.org commit --allow-empty -m Change")

    def run(commit="main", **variables):
        variables["GITHUB_SHA"] = git(f"rev-parse {commit}").strip()
        command = [CHECKOUT / "deploy/container/publish", "built"]
        done = subprocess.run(command, cwd=tmp_path, env=environ | variables, capture_output=True, text=True)
        pushed = (tmp_path / "pushed").read_text()
        return done, pushed.replace(variables["GITHUB_SHA"][:7], "COMMIT").split()

    return run


@pytest.mark.parametrize(
    ("server", "variable", "registry"),
    [
        ("https://github.com", "", "ghcr.io"),
        ("http://192.0.2.7:3000", "", "192.0.2.7:3000"),
        ("https://example.org/gitea/", "", "example.org"),
        ("http://gitea", "git.example.org:443", "git.example.org:443"),
    ],
)
def test_main_becomes_latest_in_the_registry_of_the_server(publish, server, variable, registry):
    _, pushed = publish(GITHUB_SERVER_URL=server, REGISTRY=variable)
    assert pushed == [f"{registry}/homelab/provd:{tag}" for tag in ("sha-COMMIT", "latest")]


def test_a_release_gets_only_its_version(publish):
    _, pushed = publish("main~2", GITHUB_REF="refs/tags/v1.2.3")
    assert pushed == ["git.example.org/homelab/provd:1.2.3"]


@pytest.mark.parametrize(
    ("variables", "expected"),
    [
        ({"PUBLISHED": "main~2"}, [f"{IMAGE}:sha-COMMIT", f"{IMAGE}:latest"]),
        ({"PUBLISHED": "main"}, []),
        ({"PUBLISHED": ""}, []),
        ({"FAILS": "pull"}, []),
    ],
)
def test_the_run_of_an_older_commit_moves_latest_only_forwards(publish, variables, expected):
    done, pushed = publish("main~1", **variables)
    assert done.returncode == 0
    assert pushed == expected


@pytest.mark.parametrize(
    ("variables", "advice"),
    [
        ({"GITHUB_SERVER_URL": "http://gitea"}, "REGISTRY to HOST:PORT"),
        ({"GITHUB_REF": "refs/tags/v2.0.0"}, "set the version 2.0.0"),
        ({"GITHUB_REF": "refs/pull/1/merge"}, "neither main nor a release"),
        ({"FAILS": "login"}, "insecure-registries"),
        ({"FAILS": "push"}, "REGISTRY_TOKEN"),
    ],
)
def test_a_failure_says_what_to_do(publish, variables, advice):
    done, pushed = publish(**variables)
    assert done.returncode == 1
    assert advice in done.stderr
    assert pushed == []


@pytest.mark.parametrize("job", ["image", "package"])
def test_all_tests_pass_before_anything_is_published(job):
    assert JOBS[job]["needs"] == ["test", "components", "actionlint"]
    assert "if" not in JOBS[job]  # Gitea hands a job with a condition to the runner after a failure too.


def test_a_runner_without_privileges_can_publish():
    assert JOBS["test"]["container"]["options"] == "--init"
    assert "if" not in JOBS["components"]
    assert JOBS["components"]["steps"][-1]["if"] == "vars.PRIVILEGED_TESTS != 'false'"


def test_concurrency_has_the_form_that_every_gitea_reads():
    assert list(JOBS["image"]["concurrency"]) == ["group"]
