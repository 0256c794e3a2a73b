"""Made-up forecasts, through the API and the command."""

from unittest.mock import Mock

from click.testing import CliRunner

from provd.cli.recovery import forecast
from provd.domain.recovery.forecast.result import Origin
from provd.operations.scheduler import run_background_job
from provd.recovery.forecast.service import FORECAST

BACKUP = Origin.BACKUP
NOTHING = Origin.NOTHING
UNKNOWN = Origin.UNKNOWN


def serve(lab, nursery):
    nursery.start_soon(
        run_background_job,
        lab.parts.app_state,
        lab.parts.app_state.background_jobs.scheduled_jobs[FORECAST.name],
    )


def command(view, *words):
    client = Mock(get=lambda *_, **__: view, post=lambda *_, **__: view)
    return CliRunner().invoke(forecast.check, words, obj=client, catch_exceptions=False)
