"""The last forecast for each node, and what provd keeps from one round to the next."""

from collections.abc import Iterable, Mapping
from functools import lru_cache

from attrs import field, frozen

from provd.domain.recovery.forecast.changes import Known
from provd.domain.recovery.forecast.expendable import Mark
from provd.domain.recovery.forecast.result import NodeForecast
from provd.store.database import Db
from provd.store.json_columns import from_json, to_json


@frozen(kw_only=True)
class ForecastRecord:
    """What provd keeps from one round of forecasts to the next."""

    marks: tuple[Mark, ...] = ()
    known: Known | None = None
    """None: there was no result yet."""
    homes: Mapping[int, str] = field(factory=dict)
    """The node of each guest when the last round began."""
    activity_id: int = 0
    """The newest row of the activity log at that time."""


def everyone(db: Db) -> dict[str, NodeForecast]:
    """Return the last forecast of each node, by its name in lower case."""
    forecasts = (_parse(row["result"]) for row in db.execute("SELECT result FROM forecasts"))
    return {forecast.node.lower(): forecast for forecast in forecasts}


def replace_all(db: Db, results: Iterable[NodeForecast]) -> None:
    """Replace all stored forecasts. A node that is no host is left out."""
    db.execute("DELETE FROM forecasts")
    rows = [(to_json(result), result.node.lower()) for result in results]
    db.executemany("INSERT INTO forecasts SELECT id, ? FROM hosts WHERE hostname = ?", rows)


def record(db: Db) -> ForecastRecord:
    """Return what was kept from the last round of forecasts, or an empty record."""
    row = db.execute("SELECT record FROM forecast_record").fetchone()
    return from_json(row["record"], ForecastRecord) if row is not None else ForecastRecord()


def put_record(db: Db, new: ForecastRecord) -> None:
    db.execute("INSERT OR REPLACE INTO forecast_record VALUES (1, ?)", (to_json(new),))


def forget(db: Db) -> None:
    """Delete all forecasts, and the record kept between their rounds."""
    db.execute("DELETE FROM forecasts")
    db.execute("DELETE FROM forecast_record")


@lru_cache(maxsize=32)
def _parse(text: str) -> NodeForecast:
    """Parse a stored forecast. It is cached, because pages read the results again after each commit."""
    return from_json(text, NodeForecast)
