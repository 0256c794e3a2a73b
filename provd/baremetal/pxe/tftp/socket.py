"""Opens the UDP socket of a TFTP transfer."""

import socket
from ipaddress import IPv4Address

from provd.baremetal.pxe.udp import IP_MTU_DISCOVER, IP_PMTUDISC_DONT

UDP_SEGMENT = 103
"""udp(7); missing in Python's socket module."""


def open_socket(local: IPv4Address, peer: tuple[str, int]) -> socket.socket:
    """Open a non-blocking UDP socket on a new port of `local`, connected to the client. The caller closes it.

    The kernel drops datagrams from other senders (RFC 1350 §4) and reports a closed client port. No DF bit,
    because some boot ROMs drop such packets. Raises OSError.
    """
    sock = socket.socket(socket.AF_INET, socket.SOCK_DGRAM | socket.SOCK_NONBLOCK)
    try:
        sock.setsockopt(socket.IPPROTO_IP, IP_MTU_DISCOVER, IP_PMTUDISC_DONT)
        sock.setsockopt(socket.IPPROTO_IP, socket.IP_TOS, 0xC0)
        sock.bind((str(local), 0))
        sock.connect(peer)
    except OSError:
        sock.close()
        raise
    return sock


def segment(sock: socket.socket, size: int) -> bool:
    """Let the kernel split writes into datagrams of `size` bytes (udp(7), Linux 4.18). 0 disables it.

    A window then costs little more than a block. Returns False if the kernel does not support it.
    """
    try:
        sock.setsockopt(socket.SOL_UDP, UDP_SEGMENT, size)
    except OSError:
        return False
    return True
