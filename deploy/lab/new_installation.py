"""A lab whose provd knows nothing yet, as after its installation."""

import yaml

from deploy.lab.homelab import Lab
from deploy.lab.machine.boot.firmware import DISK


def as_new_installation(lab: Lab) -> None:
    """Take cluster, credentials, server types and installer out of the configuration. The ports stay."""
    document = yaml.safe_load(lab.configuration.read_text())
    del document["credentials"]
    for key in ("existing_node", "join_fingerprint", "installer_url"):
        document["proxmox"].pop(key, None)
    lab.configuration.write_text(yaml.safe_dump(document, sort_keys=False))
    (lab.directory / "server-types.yaml").unlink()
    lab.iso.unlink(missing_ok=True)
    for spec in lab.specs:
        if spec.hostname is not None:  # Nodes that were installed by hand boot from their disks.
            lab.machine(spec, pace=0, say=None).boot_order.put_first(DISK)
