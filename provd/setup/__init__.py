"""Makes provd a service of this machine, for `provd setup`, deploy/install.sh and the Debian package.

Only the standard library is imported here: deploy/install.sh also runs this without provd's libraries. The
command itself is in `provd/cli/admin/setup.py`.
"""
