"""One page of the history of updates."""

from collections.abc import Iterator, Mapping, Sequence
from urllib.parse import urlencode

from attrs import frozen

from provd.domain.hosts import OperationId
from provd.domain.operations import Kind
from provd.domain.updates.results import UpdateHistory, UpdateRun
from provd.store.database import Store
from provd.store.updates.history import history

RUNS = 10
"""The number of runs on a page."""
MOST_PACKAGES = 1000
"""The number of packages after which a page lists no further result.

An open page reloads after each event, so older results link to their lists.
"""


@frozen(kw_only=True)
class HistoryPage:
    """One page of the history of updates, optionally filtered by package name."""

    found: UpdateHistory
    package: str
    number: int
    listed: frozenset[OperationId]
    """The operations whose packages are on the page."""

    @property
    def last_update(self) -> UpdateRun | None:
        """The newest update run that has reached a node. None on a filtered or later page."""
        if self.package or self.number > 1:
            return None
        return next((run for run in self.found.runs if run.attempts and run.kind is Kind.UPDATE), None)

    def href(self, number: int) -> str:
        """Return the URL of another page of the history, with the same filter."""
        return f"/updates?{urlencode({'package': self.package, 'page': number})}#history"


def history_page(store: Store, query: Mapping[str, str]) -> HistoryPage:
    """Return the page of the update history that the query parameters `package` and `page` select."""
    package = query.get("package", "").strip()
    text = query.get("page", "")
    number = max(1, int(text)) if text.isdecimal() and len(text) < 7 else 1
    found = store.read_cached(history, package=package, limit=RUNS, offset=RUNS * (number - 1))
    return HistoryPage(
        found=found, package=package, number=number, listed=frozenset(_listed_operations(found.runs, package))
    )


def _listed_operations(runs: Sequence[UpdateRun], package: str) -> Iterator[OperationId]:
    """Yield the operations whose packages the page lists, until `MOST_PACKAGES` is reached."""
    count = 0
    for attempt in (attempt for run in runs for attempt in run.attempts):
        if count >= MOST_PACKAGES:
            return
        count += len(attempt.result.packages_like(package))
        yield attempt.operation.id
