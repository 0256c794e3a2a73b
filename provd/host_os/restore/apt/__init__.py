"""Decides which packages of an old system are restored, and installs them on the new one.

Updates of a running node are in `provd.host_os.apt`.
"""
