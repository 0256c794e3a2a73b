"""What an administrator has to decide after the first start, before provd can install a host."""

from attrs import evolve

from provd.domain.checks import Check, impossible


def unconfirmed_network(name: str) -> Check:
    """Return the blocking check which says that PXE boot is off until an admin confirms the network."""
    check = impossible(
        name,
        "PXE boot is off until an administrator confirms the network.",
        advice="Confirm it on the page Settings, or with `provd settings confirm-network`.",
    )
    return evolve(check, href="/settings#network", is_setup_step=True)


def no_root_password(name: str) -> Check:
    """Return the blocking check which says that no root password is set for new hosts."""
    check = impossible(
        name,
        "No root password is set for new hosts.",
        advice="Set one on the page Settings, or with `provd settings root-password`.",
    )
    return evolve(check, href="/settings#root-password", is_setup_step=True)
