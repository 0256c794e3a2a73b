"""Updates and reboots running nodes, puts them into maintenance, and runs rollouts and their schedule.

Running apt is in `provd.host_os.apt`, moving guests is in `provd.cluster.drain`, and the rebuild that a
rollout can start is in `provd.provisioning.rebuild`. The models are in `provd.domain.updates`, and the SQL is
in `provd.store.updates`.
"""
