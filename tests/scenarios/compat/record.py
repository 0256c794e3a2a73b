"""Records the state of a release: `.venv/bin/python tests/scenarios/compat/record.py REVISION`.

The release runs from an export, with its own simulated lab and its own `scenarios.py`.
So it records releases from 0.9.0 on. The result is in `releases/VERSION`.
A record is never replaced. If two releases have the same version, `--name VERSION+COMMIT` keeps both.
"""

import argparse
import os
import shutil
import subprocess
import sys
import tomllib
from pathlib import Path
from tempfile import TemporaryDirectory

HERE = Path(__file__).resolve().parent


def record(revision: str, name: str | None = None, *, new_scenarios: bool = False) -> Path:
    with TemporaryDirectory() as directory:
        export = Path(directory)
        repository = HERE.parents[2]
        archive = subprocess.check_output(["git", "archive", revision], cwd=repository)
        subprocess.run(["tar", "-x"], input=archive, cwd=export, check=True)
        version = tomllib.loads((export / "pyproject.toml").read_text())["project"]["version"]
        target = HERE / "releases" / (name or version)
        if target.exists():
            sys.exit(f"{target} exists. To keep both records, pass --name {version}+COMMIT")
        if new_scenarios:
            shutil.copy(HERE / "scenarios.py", export / HERE.relative_to(repository))
        path = f"{export}:{export / 'tests'}:{os.environ.get('PYTHONPATH', '')}"
        environ = {**os.environ, "PYTHONPATH": path, "PYTHONDONTWRITEBYTECODE": ""}
        subprocess.run(
            [sys.executable, "-m", "scenarios.compat.scenarios"], cwd=export, env=environ, check=True
        )
        return shutil.copytree(export / "recorded", target)


if __name__ == "__main__":
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("revision", help="the tag or commit of the release")
    parser.add_argument("--name", help="the folder of the record; default: the version of the release")
    parser.add_argument(
        "--new-scenarios",
        action="store_true",
        help="run this checkout's scenarios.py instead of the release's",
    )
    arguments = parser.parse_args()
    target = record(arguments.revision, arguments.name, new_scenarios=arguments.new_scenarios)
    print(f"Recorded {target}")
