"""A certificate authority as owners create it with openssl: without keyUsage."""

import subprocess

SCRIPT = """
key="-newkey ec -pkeyopt ec_paramgen_curve:P-256 -noenc"
openssl req -x509 $key -keyout ca.key -out ca.pem -subj /CN=home
openssl req $key -keyout server.pem -subj /CN=server -addext subjectAltName=IP:127.0.0.1 -out request
openssl x509 -req -in request -CA ca.pem -CAkey ca.key -copy_extensions copy >>server.pem
"""


def signed_by_an_owner(directory):
    """Return the authority's certificate, and a file with the key and certificate of 127.0.0.1."""
    subprocess.run(["sh", "-ec", SCRIPT], cwd=directory, check=True, capture_output=True)
    return directory / "ca.pem", directory / "server.pem"
