"""The API that downloads ISOs from Proxmox's mirror or another URL."""

import logging
from collections.abc import Awaitable, Callable, Iterator, Sequence
from contextlib import suppress
from typing import Annotated, TypedDict

import trio
from attrs import frozen
from quart import Blueprint, g

from provd.baremetal.images import mirror
from provd.baremetal.images.fetch import ImageSource, parse_url
from provd.baremetal.images.jobs import ImageJobs
from provd.config.provisioning import Config
from provd.domain.baremetal.processors import Processor
from provd.domain.cluster.cluster import Survey
from provd.domain.errors import ClusterFailed, NotFound, Problem
from provd.domain.provisioning.products import Product
from provd.web.baremetal.images import JobView, Name, Sha256, accepted_job
from provd.web.http.endpoints import Accepted, endpoint

log = logging.getLogger("provd.images")

CLUSTER_SECONDS = 15.0
"""The time limit for asking the cluster about its release."""


@frozen(kw_only=True)
class DownloadRequest:
    """POST /api/images/downloads"""

    product: Product | None = None
    """Default: Proxmox VE."""
    release: Annotated[str, mirror.parse_release] | None = None
    """Like 9, 9.2 or 9.2-1. Default: the cluster's release, or else the newest."""
    processor: Processor | None = None
    """Default: the cluster's, or else amd64."""
    url: Annotated[str, parse_url] | None = None
    """A file on any web server, instead of a release on the mirror."""
    sha256: Sha256 | None = None
    """Of the file at `url`."""
    name: Name | None = None
    default: bool = False
    """Make it the default for its product. The first image of a product always is."""

    def validation_errors(self) -> Iterator[Problem]:
        """Yield the field and message of each conflict: a URL needs a checksum, and only a URL may have one.

        A URL also excludes product, release and processor.
        """
        if self.url is None:
            if self.sha256 is not None:
                yield ("sha256",), "is only for a URL: the mirror publishes the checksums of its ISOs"
            return
        if self.sha256 is None:
            yield ("sha256",), "is missing: provd verifies every file that it downloads"
        for name in ("product", "release", "processor"):
            if getattr(self, name) is not None:
                yield (name,), "cannot be combined with a URL"


class MirrorIsoView(TypedDict):
    product: Product
    label: str
    release: str
    processor: Processor
    url: str
    sha256: str
    recommended: str | None
    """Why provd would choose it for its product."""
    image: str | None
    """Its name, if it is imported."""


class MirrorView(TypedDict):
    mirror: str
    isos: Sequence[MirrorIsoView]


def blueprint(config: Config, jobs: ImageJobs, survey: Callable[[], Awaitable[Survey]]) -> Blueprint:
    """Return the API routes that list the ISOs on the mirror, and that download one.

    `survey` raises `ClusterFailed`, also if there is no cluster.
    """
    downloads = Blueprint("image_downloads", __name__)

    def mirror_url() -> str:
        """Return the URL of the configured ISO mirror, or else that of Proxmox."""
        return config.proxmox.iso_mirror or mirror.PROXMOX

    async def read_cluster() -> tuple[str | None, set[Processor]]:
        """Return the cluster's release and CPU architectures, or (None, set()) if it does not respond."""
        with trio.move_on_after(CLUSTER_SECONDS):
            try:
                cluster = await survey()
                return cluster.release, set(cluster.processors.values())
            except ClusterFailed as exc:
                log.info("choosing the newest ISO, because no cluster reports its release: %s", exc)
        return None, set()

    @downloads.get("/api/images/mirror/isos")
    @endpoint
    async def list_mirror() -> MirrorView:
        """List the ISOs on the mirror that provd can install."""
        published = await mirror.read_mirror(mirror_url())
        cluster, processors = await read_cluster()
        products = [product for product in Product if any(iso.product is product for iso in published)]
        reasons = {}
        for product in products:
            with suppress(NotFound):  # none is for this processor
                choice = mirror.choose(published, product, cluster=cluster, processors=processors)
                reasons[choice.iso] = choice.reason
        imported = {image.sha256: image.name for image in jobs.library.everything()}
        return {
            "mirror": mirror_url(),
            "isos": [
                {
                    "product": iso.product,
                    "label": iso.product.label,
                    "release": iso.release,
                    "processor": iso.processor,
                    "url": iso.url,
                    "sha256": iso.sha256,
                    "recommended": reasons.get(iso),
                    "image": imported.get(iso.sha256),
                }
                for iso in sorted(published, key=lambda iso: products.index(iso.product))
            ],
        }

    @downloads.post("/api/images/downloads")
    @endpoint
    async def download_image(body: DownloadRequest) -> Accepted[JobView]:
        """Download an ISO, verify its checksum and import it.

        It continues an interrupted download of the same file, and skips one that is imported.
        """
        if body.url is not None and body.sha256 is not None:
            url = body.url
            sha256 = body.sha256
        else:
            product = body.product or Product.PVE
            published = await mirror.read_mirror(mirror_url())
            needs_cluster = product is Product.PVE and None in (body.release, body.processor)
            cluster, processors = await read_cluster() if needs_cluster else (None, set())
            iso = mirror.choose(
                published,
                product,
                release=body.release,
                processor=body.processor,
                cluster=cluster,
                processors=processors,
            ).iso
            url = iso.url
            sha256 = iso.sha256
        source = ImageSource(url=url, sha256=sha256, name=body.name, make_default=body.default, by=g.actor)
        return accepted_job(jobs.start_download(source))

    return downloads
