"""The API of the cluster's first node: `python -m deploy.lab.vm_lab.first_node CLUSTER_DIRECTORY`."""

import sys
from contextlib import suppress
from pathlib import Path

import trio

from deploy.lab.cluster.api.https_server import serve_api
from deploy.lab.cluster.cluster import Cluster

if __name__ == "__main__":
    with suppress(KeyboardInterrupt):
        trio.run(serve_api, Cluster.open(Path(sys.argv[1])), "pve1")
