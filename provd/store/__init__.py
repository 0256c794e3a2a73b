"""All SQL: the SQLite database, its migrations, and the functions that read and write its tables. Also the
signals that depend on it.

Models and rules without I/O are in `provd/domain`. Code that talks to nodes or machines is in the packages
above this one, such as `provd/proxmox` and `provd/cluster`.
"""
