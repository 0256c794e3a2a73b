"""Roles of users and programs. `web/http/request_security.py` lists which route needs which role."""

from enum import StrEnum


class Role(StrEnum):
    """Each role includes the ones before it."""

    VIEW = "view"
    """Read everything."""
    OPERATE = "operate"
    """Rebuild, register, remove and protect hosts."""
    ADMIN = "admin"
    """Also change installer images, and end tokens and sessions."""

    def includes(self, other: Role) -> bool:
        order = list(Role)
        return order.index(self) >= order.index(other)
