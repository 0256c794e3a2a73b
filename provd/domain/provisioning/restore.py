"""How much of its old system a rebuilt node gets back."""

from enum import StrEnum


class Restore(StrEnum):
    """`essentials`: what the cluster and the guests depend on. `everything`: also the packages, users and
    files that an operator has added. `clean`: no file of the old system."""

    ESSENTIALS = "essentials"
    EVERYTHING = "everything"
    CLEAN = "clean"
