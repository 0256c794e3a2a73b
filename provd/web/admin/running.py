"""Whether the daemon can build its parts again for changed settings, without interrupting anything."""

from collections.abc import Mapping

from provd.admin.settings.layers import open_server_types
from provd.baremetal.images.jobs import JobState
from provd.config.provisioning import Config, read_credential
from provd.config.server_types import ServerTypes
from provd.domain.errors import ConfigError
from provd.domain.operations import kind_words
from provd.monitoring.notifications.notifier import read_targets
from provd.parts import Parts
from provd.proxmox.credentials.files import credentials_dir, read_cluster_credentials
from provd.store import operations
from provd.store.updates import rollouts
from provd.web.http.tls import https_context


def reload_blocker(parts: Parts, *, with_paused: bool = True) -> str:
    """Return what changed settings have to wait for, such as `the end of rebuild 7 of pve3`. Empty if
    nothing.

    That is a rollout, an operation, an image job, a change of the cluster access, a download, or the
    correction of a file. Without `with_paused`, rollouts and paused operations do not count.
    """
    if with_paused and (rollout := parts.store.read(rollouts.latest)) is not None and rollout.active:
        return f"the end of the {kind_words(rollout.kind)} of the cluster's nodes"
    for operation in parts.store.read(operations.active):
        if with_paused or not operation.paused:
            return f"the end of {operation.noun} {operation.id} of {operation.hostname}"
    if any(job.state is JobState.RUNNING for job in parts.baremetal.image_jobs.everything()):
        return "the end of the job on the page Images"
    if parts.cluster.connector.is_busy:
        return "the change of the cluster access"
    if parts.baremetal.downloads.current():
        return "the end of a machine's download"
    try:
        read_configured_files(parts.admin.settings.wanted, parts.admin.settings.layers.environ)
    except ConfigError as exc:  # It would stop the daemon.
        return f"a correction of {exc}"
    return ""


def read_configured_files(config: Config, environ: Mapping[str, str]) -> ServerTypes:
    """Read all files that the configuration names, as a start does, and return the server types.

    Raises `ConfigError` if one is unreadable or invalid.
    """
    credentials = credentials_dir(environ)
    read_cluster_credentials(config.credentials, credentials)
    read_credential(config.credentials.infrastructure_token_file, "infrastructure-token", credentials)
    read_targets(config, credentials)
    if config.https.certificate_file is not None:
        https_context(config)
    return open_server_types(config)
