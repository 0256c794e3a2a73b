"""Compares what two clusters have at the end of a life."""


def differences(without_provd, with_provd):
    """Return a line for each guest, job, volume and HA setting that differs between these states."""
    expected = _inventory(without_provd)
    found = _inventory(with_provd)
    return [
        f"{name}: {found.get(name)} with provd, but {expected.get(name)} without"
        for name in sorted(expected.keys() | found.keys())
        if expected.get(name) != found.get(name)
    ]


def _inventory(state):
    return {
        **{f"guest {guest.vmid}": guest for guest in state.guests},
        **{f"job {job.id}": job for job in state.replication},
        **{f"volume {place}": volume for place, volume in state.volumes.items()},
        **{f"HA service {service.sid}": service for service in state.ha_resources},
        **{f"HA rule {rule.rule}": rule for rule in state.ha_rules},
    }
