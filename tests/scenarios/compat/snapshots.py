"""The files of a recorded release. A snapshot is its database at one moment, and the lab at that moment."""

import hashlib
import json
import re
import shutil
import sqlite3
import time
from contextlib import closing
from datetime import UTC, datetime, timedelta
from pathlib import Path

import yaml

from provd.store import database
from provd.system import clock

RELEASES = sorted(
    (Path(__file__).parent / "releases").glob("*"),
    key=lambda release: [int(number) for number in re.findall(r"\d+", release.name)],
)
FIRST = "0.1.0"
SEALING_KEY = b"a sealing key for tests only ..."
NODE_ROOT = "/node"
"""Stands for the root directory of a simulated machine, in the files on its disk."""
TIME_FORMATS = {
    r"\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d": "%Y-%m-%dT%H:%M:%S",
    r"\d{4}_\d\d_\d\d-\d\d_\d\d_\d\d": "%Y_%m_%d-%H_%M_%S",  # in the name of a backup
    r"(?:(?<=disk-\d)|(?<=\d-))20\d{12}\b": "%Y%m%d%H%M%S",  # after a volume's name or an operation's ID
}


class Dumper(yaml.SafeDumper):
    """Writes several lines as a block."""


Dumper.add_representer(
    str,
    lambda dumper, text: dumper.represent_scalar(
        "tag:yaml.org,2002:str", text, "|" if "\n" in text else None
    ),
)


def dump(db):
    """The SQL for its schema, and for its rows."""
    schema = [f"PRAGMA user_version = {db.execute('PRAGMA user_version').fetchone()[0]};"]
    rows = []
    for statement in db.iterdump():
        if statement.startswith(("INSERT", "DELETE")):
            rows.append(statement)
        elif statement.startswith("CREATE"):
            schema.append(statement)
    return "\n".join(schema) + "\n", "\n".join(rows) + "\n"


def save(file, snapshot, lab_directory):
    text = yaml.dump(
        {"at": int(time.time()), **snapshot}, Dumper=Dumper, sort_keys=False, allow_unicode=True, width=999
    )
    file.parent.mkdir(parents=True, exist_ok=True)
    file.write_text(text.replace(str(lab_directory), "/lab"))


def load(file, age=timedelta(seconds=5)):
    """The snapshot with all times moved, as if it was taken `age` ago."""
    text = file.read_text()
    shift = database.now().replace(microsecond=0) - age - datetime.fromtimestamp(int(text.split()[1]), UTC)

    def move(found):
        time_format = TIME_FORMATS[found.re.pattern]
        return (datetime.strptime(found[0], time_format).replace(tzinfo=UTC) + shift).strftime(time_format)

    for pattern in TIME_FORMATS:
        text = re.sub(pattern, move, text)
    snapshot = yaml.load(text, yaml.CSafeLoader)
    if "contents" in snapshot:  # Each of its floats is a Unix time.
        snapshot["contents"] = json.loads(
            snapshot["contents"], parse_float=lambda seconds: float(seconds) + shift.total_seconds()
        )
    return snapshot


def write_database(path, release, rows):
    with closing(sqlite3.connect(":memory:")) as db, closing(sqlite3.connect(path)) as file:
        db.executescript((release / "schema.sql").read_text())
        # The rows already contain what the triggers would add.
        triggers = db.execute("SELECT name, sql FROM sqlite_master WHERE type = 'trigger'").fetchall()
        db.executescript("".join(f"DROP TRIGGER {name};" for name, _ in triggers))
        db.executescript(rows + "".join(f"{sql};" for _, sql in triggers))
        db.backup(file)


def empty_state(world):
    """Leave only the certificate and a known sealing key in the state directory. Returns the directory."""
    state = world.lab.directory / "state"
    shutil.rmtree(state / "images", ignore_errors=True)
    for file in state.glob("provd.db*"):
        file.unlink()
    (state / "sealing.key").touch(mode=0o600)
    (state / "sealing.key").write_bytes(SEALING_KEY)
    return state


def write_state(world, release, snapshot):
    """As the release left it when it was stopped for an update."""

    shutil.unpack_archive(release / "images.zip", empty_state(world) / "images")
    write_database(world.database, release, snapshot["rows"])
    if "archives" in snapshot:
        with closing(sqlite3.connect(world.database.with_name("archives.db"))) as db:
            db.executescript(snapshot["archives"])
    pin_keys(world)
    if release.name != FIRST:
        [(row, at)] = world.rows("SELECT max(id), at FROM activity")
        name = hashlib.sha256(bytes(world.database.resolve())).hexdigest()[:16]
        marker = world.lab.directory / "run" / f"{name}.json"
        marker.parent.mkdir(exist_ok=True)
        marker.write_text(json.dumps({"row": row, "at": at, "boot_seconds": clock.boot_seconds()}))


def corosync_key(root):
    """Return the file with the corosync key of a node. provd renames it to disable the node."""
    [key] = (file for file in root.glob("etc/corosync/authkey*") if file.suffix != ".units-of-provd")
    return key


def digests(root):
    """Return the digests by which provd recognizes the old system of a node. Each lab has other keys."""
    host_keys = b"".join(file.read_bytes() for file in sorted(root.glob("etc/ssh/ssh_host_*.pub")))
    return {
        "corosync_key": hashlib.sha256(corosync_key(root).read_bytes()).hexdigest(),
        "host_keys": hashlib.sha256(host_keys).hexdigest(),
    }


def pin_keys(world):
    """Each lab has new certificates, SSH host keys and ports."""

    def keys(root):
        return json.dumps([file.read_text().strip() for file in Path(root).glob("etc/ssh/*_key.pub")])

    with closing(sqlite3.connect(world.database)) as db, db:
        for machine in world.machines:
            db.execute(
                "UPDATE hosts SET host_keys = ? WHERE mac = ? AND host_keys != '[]'",
                [keys(machine.root), machine.mac],
            )
            if db.execute("SELECT * FROM sqlite_master WHERE name = 'hand_installed'").fetchall():
                db.execute(
                    """UPDATE hand_installed
                          SET system = json_replace(system, '$.host_keys', json(?), '$.ssh_port', ?)
                        WHERE json_extract(system, '$.address') = ?""",
                    [keys(machine.root), machine.ssh_port, machine.ip],
                )
        for name, node in world.cluster.read().nodes.items():
            db.execute(
                """UPDATE cluster_members
                      SET fingerprint = ?, ssh_host_keys = iif(ssh_host_keys = '[]', '[]', ?)
                    WHERE name = ?""",
                [world.cluster.fingerprint(name), keys(node.root), name],
            )
