"""How much of its old system a rebuilt node gets back."""

from enum import StrEnum


class Restore(StrEnum):
    """`essentials`: what the cluster and the guests depend on. `everything`: also the packages, users and
    files that an operator has added. `clean`: no file of the old system."""

    ESSENTIALS = "essentials"
    EVERYTHING = "everything"
    CLEAN = "clean"


def describe_root_password(*, is_manual_install: bool, is_kept: bool) -> str:
    """Say which password root has on a new system, for the plan and the log."""
    if is_manual_install:
        return "root has the password that you have chosen in the installer"
    return (
        "root keeps its password" if is_kept else "root gets the password that is set in provd for new hosts"
    )
