"""`provd backup` and `provd restore`."""

from pathlib import Path

import click

from provd.cli.client import Client
from provd.cli.output import confirm, yes_option
from provd.cli.output_file import FILE, describe_file, writing
lazy from provd.cli.admin.after_restore import find_missing
lazy from provd.cli.offline import restore_backup, save_backup


@click.command()
@click.argument("file", type=FILE)
@click.pass_obj
def backup(client: Client, file: Path) -> None:
    """Save the database to a file, also while provd runs.

    FILE can be - for stdout.
    The copy has the stored settings, but not the YAML files, the database key or the installer images.
    """
    with writing(file, ["backup"]) as target:
        if client.is_offline:
            save_backup(client.config_file, target)
        else:
            with client.stream("/api/backup") as response:
                target.writelines(response.iter_bytes())
    click.echo(
        f"Saved the database to {describe_file(file)}. "
        "The YAML files, the database key and the images are not in it",
        err=True,
    )


@click.command()
@click.argument("file", type=click.Path(exists=True, dir_okay=False, allow_dash=True, path_type=Path))
@yes_option
@click.pass_obj
def restore(client: Client, file: Path, yes: bool) -> None:
    """Replace the database with a backup. Stop provd first.

    Operations that were running at the time of the backup are paused, and browsers are signed out.
    The command lists what this machine still lacks, such as the database key and the images.
    FILE can be - for stdin.
    """
    confirm("This replaces provd's database on this machine. Continue?", yes)
    kept, paused = restore_backup(client.config_file, file)
    click.echo(
        f"Restored {'the backup' if file == Path('-') else file}"
        + (f". The previous database is {kept}" if kept else ""),
        err=True,
    )
    for operation in paused:
        click.echo(f"Paused: {operation}", err=True)
    click.echo(
        "API tokens and roles of accounts that were revoked after the backup are valid again: see "
        "`provd token list` and `provd account list`",
        err=True,
    )
    for missing in find_missing(client.config_file):
        click.echo(f"Missing: {missing}", err=True)
