"""Reads which guests of a case run."""

from deploy.lab.cluster.state import ClusterState


def running(state: ClusterState) -> set[int]:
    return {guest.vmid for guest in state.guests if guest.status == "running"}
