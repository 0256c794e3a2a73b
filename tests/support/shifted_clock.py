"""Runs pytest with a clock that differs from the real one in each field, from the year to the second."""

import datetime
import sys
import time

SHIFT = datetime.timedelta(days=400, hours=5, minutes=7, seconds=11)


def shift_clock() -> None:
    """Move the clocks of the modules `time` and `datetime`, for all modules that are imported afterwards."""
    real_time, real_time_ns, real_strftime = time.time, time.time_ns, time.strftime
    real_datetime = datetime.datetime
    seconds = int(SHIFT.total_seconds())

    class ShiftedDatetime(real_datetime):
        @classmethod
        def now(cls, tz=None):
            return real_datetime.fromtimestamp(time.time(), tz)

    class ShiftedDate(datetime.date):
        @classmethod
        def today(cls):
            return ShiftedDatetime.now().date()

    def with_shifted_default(function):
        return lambda moment=None: function(time.time() if moment is None else moment)

    time.time = lambda: real_time() + seconds
    time.time_ns = lambda: real_time_ns() + seconds * 10**9
    time.gmtime, time.localtime, time.ctime = map(
        with_shifted_default, (time.gmtime, time.localtime, time.ctime)
    )
    time.strftime = lambda text, moment=None: real_strftime(text, moment or time.localtime())
    datetime.datetime, datetime.date = ShiftedDatetime, ShiftedDate


if __name__ == "__main__":
    shift_clock()
    import pytest

    sys.exit(pytest.main())
