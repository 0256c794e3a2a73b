"""Makes provd a service of this machine, for `provd setup`, deploy/install.sh and the Debian package.

deploy/install.sh also runs the actions without provd's libraries, and a removal with Debian's own Python. So
they import only the standard library, and run `amd64_packages` as a program. The command itself is in
`provd/cli/admin/setup.py`.
"""
