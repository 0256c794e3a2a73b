"""Options of a guest's volumes that provd sets only for one backup or migration."""

from attrs import frozen

UNRECORDED = "a volume"
"""The key of an option that 0.7.0 may have set. Only the undo of its final backup in /etc/pve names them."""


@frozen
class TemporaryOption:
    key: str
    """The key of the volume, such as `mp0`."""
    name: str
    value: str
    original: str | None
    """None if the owner has not set it."""

    def applied_to(self, line: str) -> str:
        """Return a volume's configuration line with the option set to its temporary value."""
        return self._with_value(line, self.value)

    def undone_in(self, line: str) -> str:
        """Return the line with the original value. Another value than provd's is the owner's, and stays."""
        is_applied = f"{self.name}={self.value}" in line.split(",")
        return self._with_value(line, self.original) if is_applied else line

    def _with_value(self, line: str, value: str | None) -> str:
        """Return a volume's configuration line with the option set to `value`, or removed for None."""
        parts = [part for part in line.split(",") if not part.startswith(f"{self.name}=")]
        return ",".join(parts if value is None else [*parts, f"{self.name}={value}"])

    def __str__(self) -> str:
        return f"{self.name}={self.value} in {self.key}"
