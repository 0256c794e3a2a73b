"""One page of the history of updates."""

from collections.abc import Iterator, Mapping, Sequence
from urllib.parse import urlencode

from attrs import frozen

from provd.domain.hosts import OperationId
from provd.domain.operations import Kind
from provd.domain.updates.results import History, UpdateRun
from provd.store.database import Store
from provd.store.updates.history import history

RUNS = 10
MOST_PACKAGES = 1000
"""An open page loads itself after each event, so older results link to their lists."""


@frozen(kw_only=True)
class HistoryPage:
    found: History
    package: str
    number: int
    listed: frozenset[OperationId]
    """The operations whose packages are on the page."""

    @property
    def last_update(self) -> UpdateRun | None:
        """The newest that has reached a node."""
        if self.package or self.number > 1:
            return None
        return next((one for one in self.found.runs if one.attempts and one.kind is Kind.UPDATE), None)

    def href(self, number: int) -> str:
        return f"/updates?{urlencode({'package': self.package, 'page': number})}#history"


def history_page(store: Store, query: Mapping[str, str]) -> HistoryPage:
    package, text = query.get("package", "").strip(), query.get("page", "")
    number = max(1, int(text)) if text.isdecimal() and len(text) < 7 else 1
    found = store.read_cached(history, package=package, limit=RUNS, offset=RUNS * (number - 1))
    return HistoryPage(
        found=found, package=package, number=number, listed=frozenset(_listed(found.runs, package))
    )


def _listed(runs: Sequence[UpdateRun], package: str) -> Iterator[OperationId]:
    count = 0
    for attempt in (one for run in runs for one in run.attempts):
        if count >= MOST_PACKAGES:
            return
        count += len(attempt.result.packages_like(package))
        yield attempt.operation.id
