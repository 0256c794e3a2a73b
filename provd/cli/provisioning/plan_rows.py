"""Formats the values of an installation plan for a command's summary."""

from collections.abc import Sequence

from provd.cli import views


def plan_lines(rows: Sequence[views.PlanRowView]) -> list[str]:
    """Return a line for each source, with the values that come from it."""
    by_source: dict[str, list[str]] = {}
    for row in rows:
        by_source.setdefault(row["source"], []).append(f"{row['label'].lower()} {row['value']}")
    return [f"{source}: {'; '.join(values)}" for source, values in by_source.items()]
