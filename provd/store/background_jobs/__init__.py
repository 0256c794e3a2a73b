"""The background jobs: their table and their registry. `provd/operations/scheduler.py` runs them.

The rule for when a job is due is in `provd/domain/background_jobs.py`. The work of each job is in the package
of its feature.
"""
