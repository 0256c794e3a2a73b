"""The API and the pages that inspect, install, add, test, remove and erase hosts.

The operations themselves are in `provd.provisioning`. PXE boot, images and power are in
`provd.web.baremetal`, and the route that starts a rebuild is in `provd.web.hosts`.
"""
