"""Sends its arguments to a `Chassis`: SOCKET get power | set power 1 | set reset 1 | set boot pxe"""

import socket
import sys


def tell(path: str, *words: str) -> str:
    with socket.socket(socket.AF_UNIX) as chassis:
        chassis.connect(path)
        chassis.sendall(" ".join(words).encode())
        return chassis.makefile().read()


if __name__ == "__main__":
    reply = tell(*sys.argv[1:])
    sys.stdout.write(reply)
    sys.exit(reply == "refused")
