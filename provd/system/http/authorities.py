"""Verifies servers with the system's certificate authorities, whichever Python provd runs on."""

import os
lazy import ssl

DEBIAN = {"SSL_CERT_FILE": "/etc/ssl/certs/ca-certificates.crt", "SSL_CERT_DIR": "/etc/ssl/certs"}


def use_debian_authorities() -> None:
    """Make this process and its children use Debian's CA certificates, unless the owner has named others.

    A Python from outside Debian looks in other places, and would miss the owner's own authority.
    """
    for variable, path in DEBIAN.items():
        if os.path.exists(path):
            os.environ.setdefault(variable, path)


def system_context() -> ssl.SSLContext:
    """Return a TLS client context that trusts the same servers as curl does on this machine."""
    context = ssl.create_default_context()
    # OpenSSL ignores the variables in the image, where Python's program has a capability.
    if directory := ssl.get_default_verify_paths().capath:
        context.load_verify_locations(capath=directory)
    # The strict check refuses an authority without keyUsage, as `openssl req -x509` creates it.
    context.verify_flags &= ~ssl.VERIFY_X509_STRICT
    return context
