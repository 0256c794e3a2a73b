"""Network settings with a separate storage network."""

from provd.domain.hosts import Mac

SAN = Mac("02:00:00:00:00:0b")
THIRD = Mac("02:00:00:00:00:0c")
