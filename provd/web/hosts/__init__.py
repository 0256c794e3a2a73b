"""The API for hosts, the page of one host, and the views of a host that other pages share.

The grid of all hosts is in `provd.web.overview`. Adding and erasing a host is in `provd.web.provisioning`,
and the actions for a dead node are in `provd.web.recovery`.
"""
