"""A node whose repository refuses it."""

from provd.domain.updates.packages import Updates

REFUSED = Updates(repository_errors=("Failed to fetch https://enterprise.proxmox.com/x  401  Unauthorized",))
