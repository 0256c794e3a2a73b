"""`provd image`: the images and tools. Files are uploaded, so that provd needs no access to them."""

import sys
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

import click
from attrs import frozen
lazy from rich.console import Console
lazy from rich.live import Live
lazy from rich.progress_bar import ProgressBar
lazy from rich.table import Table

from provd.baremetal.images.import_progress import ImportProgress
from provd.cli import views
from provd.cli.client import Client
from provd.cli.errors import EXIT_INTERRUPTED, Failed, WrongUse
from provd.cli.output import confirm, minute, output_option, print_json, print_table, yes_option
from provd.domain.baremetal.processors import Processor
from provd.domain.provisioning.products import Product
from provd.domain.text.wording import duration, size
from provd.system import clock
lazy from provd.cli import offline

POLL_SECONDS = 0.2


@click.group()
def image() -> None:
    """Download, import and manage installer images, and tools that hosts can boot once."""


def _installed_here(image: views.ImageView) -> str:
    """Return whether an installation from this image has worked here: `yes`, `wrong result` or `not yet`."""
    if image.get("proven_by"):
        return "yes"
    return "wrong result" if image.get("refuted_by") else "not yet"


def _warn_of_no_live_system(image: views.ImageView) -> None:
    if warning := image.get("live_system_warning"):
        click.secho(warning, fg="yellow", err=True)


@image.command("list")
@output_option
@click.pass_obj
def list_images(client: Client, output: str) -> None:
    """List images, tools and problems with them."""
    found = client.get("/api/images", returns=views.ImageList)
    if output == "json":
        print_json(found)
        return
    rows = [
        (
            image["name"],
            image["release"],
            size(image["size"]),
            minute(image["imported_at"]),
            _installed_here(image),
            "default" if image["is_default"] else "",
        )
        for image in found["images"]
    ]
    print_table(
        ("name", "release", "size", "imported", "installed here", ""),
        rows,
        none="No images yet. Download one: provd image download",
    )
    if found["tools"]:
        click.echo()
        tools = [
            (tool["name"], tool["kind"], size(tool["size"]), minute(tool["added_at"]))
            for tool in found["tools"]
        ]
        print_table(("tool", "kind", "size", "imported"), tools, none="")
    for image in found["images"]:
        _warn_of_no_live_system(image)
    for problem in found["problems"]:
        click.echo(problem, err=True)


@image.command()
@click.argument("what", metavar="[RELEASE | URL]", required=False)
@click.option("--product", type=click.Choice([product.value for product in Product]), help="Default: pve.")
@click.option(
    "--processor",
    type=click.Choice([processor.value for processor in Processor]),
    help="Default: the cluster's, or amd64.",
)
@click.option("--sha256", metavar="HEX", help="The checksum of the file at a URL.")
@click.option("--name", metavar="NAME", help="Default: the name of the release, like proxmox-ve_9.2-1.")
@click.option("--default", "make_default", is_flag=True, help="Make it the default for its product.")
@click.option("--list", "only_list", is_flag=True, help="Only list what the mirror offers.")
@click.pass_obj
def download(
    client: Client,
    what: str | None,
    product: str | None,
    processor: str | None,
    sha256: str | None,
    name: str | None,
    make_default: bool,
    only_list: bool,
) -> None:
    """Download an ISO from Proxmox, verify its checksum and import it.

    Without a RELEASE like 9.2, provd takes the one that matches the cluster, or else the newest. A URL needs
    --sha256. The download continues in provd if you end this command.
    """
    if only_list:
        rows = [
            (
                iso["product"],
                iso["release"],
                "imported" if iso["image"] else "",
                iso["recommended"] or "",
                iso["processor"],
            )
            for iso in client.get("/api/images/mirror/isos", returns=views.MirrorView)["isos"]
            if product in (None, iso["product"]) and processor in (None, iso["processor"])
        ]
        print_table(
            ("product", "release", "", "recommended", "processor"), rows, none="The mirror has no such ISO"
        )
        return
    wanted = {
        "product": product,
        "processor": processor,
        "sha256": sha256,
        "name": name,
        "default": make_default,
    }
    wanted["url" if "/" in (what or "") else "release"] = what
    if "url" in wanted and not sha256:
        raise WrongUse("A URL needs --sha256, because provd verifies every file that it downloads")
    job = client.post("/api/images/downloads", wanted, returns=views.JobView)
    click.echo(f"Downloading {job['subject']}", err=True)
    job = finish_job(client, job["id"], "Downloading")
    imported = client.get(f"/api/images/{job['image']}", returns=views.ImageView) if job["image"] else None
    role = " as the default" if imported and imported["is_default"] else ""
    click.echo(f"{job['tool'] or job['image']} matches its SHA-256 and is imported{role}")
    if imported is not None:
        _warn_of_no_live_system(imported)


@image.command("import")
@click.argument("file", type=click.Path(exists=True, dir_okay=False, path_type=Path))
@click.option("--sha256", metavar="HEX", help="Expected checksum; other files are rejected.")
@click.option("--name", metavar="NAME", help="Default: the name of the release, like proxmox-ve_9.2-1.")
@click.option("--default", "make_default", is_flag=True, help="Make it the default for its product.")
@click.pass_obj
def import_image(
    client: Client, file: Path, sha256: str | None, name: str | None, make_default: bool
) -> None:
    """Import the ISO of a Proxmox product, or a kernel, initrd or EFI program that hosts can boot once.

    ISOs can be imported before the first start of provd. An interrupted import continues if you repeat it
    within a day.
    """
    if client.is_offline:
        with progress_bar("Importing") as progress:
            imported = offline.import_image(client.config_file, file, sha256, name, make_default, progress)
    else:
        upload = upload_file(client, file, sha256, name)
        assert upload["job_id"] is not None  # Its last chunk has started the import.
        job = finish_job(client, upload["job_id"], "Importing")
        if tool := job["tool"]:
            click.echo(f"Imported {tool}. To boot it: provd host boot-once HOST {tool}")
            return
        imported = client.get(f"/api/images/{job['image']}", returns=views.ImageView)
        if make_default:
            imported = client.post(f"/api/images/{imported['name']}/default", returns=views.ImageView)
    click.echo(f"Imported {imported['name']}{' as the default' if imported['is_default'] else ''}")
    _warn_of_no_live_system(imported)
    if not sha256:
        click.echo(
            f"SHA-256 {imported['sha256']}. Compare it with the one on the Proxmox download page", err=True
        )


def upload_file(client: Client, file: Path, sha256: str | None, name: str | None) -> views.UploadView:
    """Upload an image file in chunks, or its rest after an interruption, and return the finished upload."""
    length = file.stat().st_size
    wanted = {"name": file.name, "size": length, "sha256": sha256, "image_name": name}
    uploads = client.get("/api/images/uploads", returns=views.UploadList)["uploads"]
    upload = next(
        (earlier for earlier in uploads if not earlier["complete"] and wanted.items() <= earlier.items()),
        None,
    )
    upload = upload or client.post("/api/images/uploads", wanted, returns=views.UploadView)
    with file.open("rb") as source, progress_bar("Uploading") as progress:
        while not upload["complete"]:
            source.seek(upload["offset"])
            chunk = source.read(upload["largest_chunk"])
            if not chunk:
                raise Failed(f"{file} became shorter during the upload")
            upload = client.append(
                f"/api/images/uploads/{upload['id']}", upload["offset"], chunk, returns=views.UploadView
            )
            progress.at(upload["offset"], length)
    return upload


def finish_job(client: Client, job_id: int, title: str) -> views.JobView:
    """Show a progress bar until a download, import or verification ends, and return the job.

    Raises `Failed` unless it succeeds.
    """
    with progress_bar(title) as progress:
        while (job := client.get(f"/api/images/jobs/{job_id}", returns=views.JobView))["state"] == "running":
            progress.at(job["done"], job["total"])
            clock.sleep(POLL_SECONDS)
    if job["state"] != "done":
        raise Failed(job["detail"] or job["state"])
    return job


@image.command()
@click.argument("name")
@click.pass_obj
def verify(client: Client, name: str) -> None:
    """Verify the checksum of an image."""
    finish_job(client, client.post(f"/api/images/{name}/verify", returns=views.JobView)["id"], "Verifying")
    click.echo(f"{name} is valid")


@image.command()
@click.argument("name")
@yes_option
@click.pass_obj
def remove(client: Client, name: str, yes: bool) -> None:
    """Remove an image."""
    confirm(f"Remove the image {name}?", yes)
    client.request("DELETE", f"/api/images/{name}")
    click.echo(f"Removed {name}", err=True)


@image.command("remove-tool")
@click.argument("name")
@yes_option
@click.pass_obj
def remove_tool(client: Client, name: str, yes: bool) -> None:
    """Remove a tool."""
    confirm(f"Remove the tool {name}?", yes)
    client.request("DELETE", f"/api/images/tools/{name}")
    click.echo(f"Removed {name}", err=True)


@image.command()
@click.argument("name")
@click.pass_obj
def default(client: Client, name: str) -> None:
    """Make an image the default for its product."""
    client.post(f"/api/images/{name}/default")
    click.echo(f"{name} is now the default image", err=True)


# --- progress -------------------------------------------------------------------------------------


@contextmanager
def progress_bar(title: str) -> Iterator[ImportProgress]:
    """Yield an `ImportProgress`, and draw it as a bar if stderr is a terminal.

    Ctrl-C prints how to continue, and exits.
    """
    progress = ImportProgress()
    try:
        if not sys.stderr.isatty():
            yield progress
            return
        with Live(TransferBar(title, progress), console=Console(stderr=True), transient=True):
            yield progress
    except KeyboardInterrupt:
        click.echo("Interrupted. To continue, run the same command within a day", err=True)
        raise click.exceptions.Exit(EXIT_INTERRUPTED) from None


@frozen(eq=False)
class TransferBar:
    """A progress bar with size, rate and remaining time. Rich redraws it several times a second."""

    title: str
    progress: ImportProgress

    def __rich__(self) -> Table:
        progress = self.progress
        grid = Table.grid(padding=(0, 1))
        left = f"{duration(progress.seconds_left)} left" if progress.seconds_left is not None else ""
        bar = ProgressBar(total=progress.total or None, completed=progress.done, width=40)
        grid.add_row(
            self.title,
            bar,
            f"{size(progress.done)} of {size(progress.total)}",
            f"{size(int(progress.rate))}/s",
            left,
        )
        return grid
