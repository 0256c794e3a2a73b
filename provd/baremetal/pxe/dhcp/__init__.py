"""The proxy DHCP server, which tells machines their boot file, and the probe for other DHCP servers.

Nothing here leases addresses: the DHCP server of the LAN does. What a host may boot is decided in
`baremetal/pxe/database_policy.py`.
"""
