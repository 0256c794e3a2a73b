"""Downloads samples of the installer as a test. Each function returns the first error, or an empty text."""

from collections.abc import Sequence
from hashlib import sha256

import trio

from provd.baremetal.images.samples import Sample
from provd.domain.text.untrusted_json import one_line
from provd.host_os.scripts import Run
from provd.proxmox.ssh.shell import shell
from provd.system.http.http_client import HTTPError, describe_failure, open_client

SECONDS = 10
NODE_SECONDS = 30
"""wget only limits pauses. A download that stalls must not make its node count as slow."""
MOST_BYTES = 256 << 10
"""The limit of a download. It is more than a sample of provd has. Other servers have only whole files."""

NOTHING = sha256().hexdigest()
"""The digest of an empty download."""

# pve-manager depends on wget, but not on curl. Boot loaders use no proxy. No secret is sent, and the node
# need not trust the same certificates as the installer.
_DOWNLOAD = f"""\
if command -v curl >/dev/null; then
    curl -fsSLgk --noproxy "*" --max-time {SECONDS} "$1"
else
    wget -nv --no-proxy --no-check-certificate --tries 1 --timeout {SECONDS} -O - "$1"
fi | head -c {MOST_BYTES} | sha256sum
"""


async def download_on_node(run: Run, public_url: str, samples: Sequence[Sample]) -> str:
    """Download the installer samples on a node and verify them. Return the first error, or an empty text.

    It also fetches a file from `public_url`, where the machine gets its boot script and answer file.
    """
    for sample in (*samples, Sample(f"{public_url}/favicon.ico")):
        try:
            with trio.fail_after(NODE_SECONDS):
                done = await run(shell(_DOWNLOAD, sample.url))
        except trio.TooSlowError:
            return f"{sample.url}: no response within {NODE_SECONDS} s"
        if error := _download_error(
            sample, done.stdout.partition(" ")[0] or NOTHING, one_line(done.stderr.strip())
        ):
            return error
    return ""


async def download_here(sample: Sample) -> str:
    """Download an installer sample on provd's own machine and verify it.

    Return the error, or an empty text.
    """
    try:
        async with open_client() as client:
            with trio.fail_after(SECONDS):
                response = await client.get(sample.url, follow_redirects=True)
    except HTTPError as exc:
        return f"{sample.url}: {describe_failure(exc)}"
    except trio.TooSlowError:
        return f"{sample.url}: no response within {SECONDS} s"
    failure = "" if response.is_success else f"status {response.status_code}"
    return _download_error(sample, sha256(response.content).hexdigest(), failure)


def _download_error(sample: Sample, digest: str, failure: str) -> str:
    """Return an error if a download is empty or its `digest` is not the sample's, and else an empty text.

    `failure` is the reason to give, if one is known.
    """
    if digest != NOTHING and sample.sha256 in ("", digest):
        return ""
    return f"{sample.url}: {failure or 'the content is incomplete or wrong'}"
