"""Until when the releases of Proxmox VE get security updates."""

from datetime import date, datetime

from attrs import frozen


@frozen
class Support:
    major: int
    last_day: date

    def has_ended(self, at: datetime) -> bool:
        return at.date() > self.last_day

    def message(self, nodes: str) -> str:
        """Return a sentence that says that this release gets no more security updates on `nodes`."""
        return (
            f"The support of Proxmox VE {self.major} ended in {self.last_day:%B %Y}, so there are no "
            f"security updates for it on {nodes}."
        )

    @property
    def advice(self) -> str:
        """A sentence that points to the upgrade guide for the next major release."""
        guide = f"https://pve.proxmox.com/wiki/Upgrade_from_{self.major}_to_{self.major + 1}"
        return f"Follow {guide} on one node at a time."


# The dates are from pve-faq.adoc in pve-docs, which has none for release 9 yet.
_ANNOUNCED = (Support(7, date(2024, 7, 31)), Support(8, date(2026, 8, 31)))


def support_of(release: str) -> Support | None:
    """Return the end of support for a release like `8.4.1`, or None if provd knows of none."""
    return next((support for support in _ANNOUNCED if release.partition(".")[0] == str(support.major)), None)


def ended_support(release: str, at: datetime) -> Support | None:
    """Return the release's end of support if that has passed at `at`, or else None."""
    support = support_of(release)
    return support if support is not None and support.has_ended(at) else None
