"""The engine that plans, runs, pauses, resumes and undoes operations as sequences of steps.

It knows no kind of operation. The packages above it define the kinds and their steps, and
`provd.operation_registry` lists them. The SQL is in `provd.store`.

The supervisor of the daemon's tasks and the scheduler of background jobs are here too.
"""
