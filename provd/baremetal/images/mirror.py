"""The ISOs that a Proxmox mirror offers, and which of them fits a cluster.

A mirror is one directory. Its file SHA256SUMS lists the ISOs of all products, as sha256sum(1) writes it.
"""

import re
from collections.abc import Collection, Sequence

import trio
from attrs import frozen

from provd.baremetal.images.fetch import body_of, request
from provd.baremetal.images.installer_mode import version_of
from provd.domain.baremetal.processors import Processor
from provd.domain.errors import DownloadFailed, Invalid, NotFound
from provd.domain.provisioning.products import UNSUPPORTED, Product, installer_release
from provd.system.http.http_client import HTTPError, describe_failure, open_client

PROXMOX = "https://enterprise.proxmox.com/iso"
"""The default mirror, which needs no subscription. download.proxmox.com has the same files, but not each of
its servers has a certificate for that name.
"""

PRODUCTS = {
    "proxmox-ve": Product.PVE,
    "proxmox-backup-server": Product.PBS,
    "proxmox-mail-gateway": Product.PMG,
    "proxmox-datacenter-manager": Product.PDM,
}
LINE = re.compile(
    r"([0-9A-Fa-f]{64})\s+\*?(?:\./)?([a-z-]+)_([0-9]{1,3}\.[0-9]{1,3}-[0-9]{1,3})(-arm64)?\.iso"
)
"""A line of SHA256SUMS. Test releases have another suffix, and do not match."""
OLDEST_INSTALLER = (8, 4)

LARGEST_LIST = 1 << 20
LIST_SECONDS = 20.0
ADVICE = "Check proxmox.iso_mirror and provd's internet access, or import an ISO file"


@frozen(kw_only=True)
class Published:
    """An ISO that a mirror offers."""

    name: str
    """Like proxmox-ve_9.2-1."""
    product: Product
    release: str
    processor: Processor
    sha256: str
    url: str

    @property
    def numbers(self) -> tuple[int, ...]:
        """The numbers of its release, for sorting: (9, 2, 1) for 9.2-1."""
        return numbers_of(self.release)


@frozen
class IsoChoice:
    """The ISO that was selected, and why."""

    iso: Published
    reason: str


def parse_release(text: str) -> str:
    """Return `text` if it is a release like 9, 9.2 or 9.2-1. Raises `Invalid` otherwise."""
    if not re.fullmatch(r"[0-9]{1,3}(\.[0-9]{1,3}(-[0-9]{1,3})?)?", text):
        raise Invalid(f"invalid release {text[:40]!r}. Use a form like 9, 9.2 or 9.2-1")
    return text


def numbers_of(release: str) -> tuple[int, ...]:
    """Return the numbers in a release: (9, 2, 1) for 9.2-1."""
    return tuple(map(int, re.findall("[0-9]+", release)))


def parse_sums(text: str, mirror: str) -> list[Published]:
    """Parse a mirror's SHA256SUMS, and return the ISOs that provd can install, newest first."""
    isos = []
    for line in text.splitlines():
        if (match := LINE.fullmatch(line.strip())) is None or match[2] not in PRODUCTS:
            continue
        processor = Processor.ARM64 if match[4] else Processor.AMD64
        product = PRODUCTS[match[2]]
        release = match[3]
        name = f"{match[2]}_{match[3]}{processor.suffix}"
        installer = installer_release(product, version_of(release))
        if installer != UNSUPPORTED and installer >= OLDEST_INSTALLER:
            url = f"{mirror}/{name}.iso"
            isos.append(
                Published(
                    name=name,
                    product=product,
                    release=release,
                    processor=processor,
                    sha256=match[1].lower(),
                    url=url,
                )
            )
    return sorted(isos, key=lambda iso: (iso.numbers, iso.processor is Processor.AMD64), reverse=True)


async def read_mirror(mirror: str) -> list[Published]:
    """Download a mirror's SHA256SUMS, and return the ISOs that provd can install, newest first.

    Raises `DownloadFailed`, also if there are none.
    """
    url = f"{mirror}/SHA256SUMS"
    content = bytearray()
    try:
        with trio.fail_after(LIST_SECONDS):
            async with open_client() as client, request(client, url) as response, body_of(response) as pieces:
                if response.status_code != 200:
                    raise DownloadFailed(f"{url} answered {response.status_code}", advice=[ADVICE])
                async for piece in pieces:
                    content += piece
                    if len(content) > LARGEST_LIST:
                        raise DownloadFailed(f"{url} is too large for a list of checksums", advice=[ADVICE])
    except trio.TooSlowError as exc:
        raise DownloadFailed(f"{url} did not answer within {LIST_SECONDS:.0f} s", advice=[ADVICE]) from exc
    except HTTPError as exc:
        raise DownloadFailed(f"cannot read {url}: {describe_failure(exc)}", advice=[ADVICE]) from exc
    if not (isos := parse_sums(content.decode("utf-8-sig", errors="replace"), mirror)):
        raise DownloadFailed(f"{url} lists no ISO that provd can install", advice=[ADVICE])
    return isos


def choose(
    published: Sequence[Published],
    product: Product,
    *,
    release: str | None = None,
    processor: Processor | None = None,
    cluster: str | None = None,
    processors: Collection[Processor] = (),
) -> IsoChoice:
    """Select the newest ISO of `release`, else the one closest to the cluster's release, else the newest.

    `cluster` is the cluster's release, and `processors` are those that its nodes have reported. If they
    agree, that is the default for `processor`. Raises `NotFound`.
    """
    reported = set(processors if product is Product.PVE else ())
    processor = processor or (next(iter(reported)) if len(reported) == 1 else Processor.AMD64)
    offered = [iso for iso in published if iso.product is product and iso.processor is processor]

    def newest(prefix: tuple[int, ...]) -> Published | None:
        return next((iso for iso in offered if iso.numbers[: len(prefix)] == prefix), None)

    if not offered:
        raise NotFound(f"the mirror has no ISO of {product.label} for {processor} that provd can install")
    if release is not None:
        if (iso := newest(numbers_of(release))) is None:
            raise NotFound(
                f"the mirror has no {product.label} {release} for {processor} that provd can install. "
                f"It has {', '.join(iso.release for iso in offered)}"
            )
        return IsoChoice(iso, f"the newest ISO of {release}")
    if cluster is None or product is not Product.PVE:
        return IsoChoice(offered[0], "the newest release")
    if iso := newest(numbers_of(cluster)[:2]):
        if reported == {processor}:
            return IsoChoice(iso, f"matches the cluster's {cluster}")
        doubt = f"it runs on {' and '.join(sorted(reported))}" if reported else "its processor is unknown"
        return IsoChoice(iso, f"for {processor}; the cluster has {cluster}, but {doubt}")
    # A cluster should not mix major releases (pvecm(1)).
    iso = newest(numbers_of(cluster)[:1]) or offered[0]
    return IsoChoice(iso, f"the mirror has no ISO for the cluster's {cluster}")
