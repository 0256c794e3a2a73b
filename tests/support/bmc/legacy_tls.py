"""A TLS 1.2 server without secure renegotiation (RFC 5746), like that of Intel AMT.

OpenSSL cannot leave this extension out, so the server uses GnuTLS.
"""

import io
import subprocess
from ctypes import CDLL, byref, c_size_t, c_void_p, create_string_buffer

import pytest

SERVER = PEM = CERTIFICATE = 1
"""The constants of gnutls.h."""


class LegacyTls:
    def __init__(self, directory, key_exchange):
        try:
            self.library = CDLL("libgnutls.so.30")
        except OSError:
            pytest.skip("needs libgnutls30")
        key = bytes(directory / "key.pem")
        certificate = bytes(directory / "certificate.pem")
        request = ["openssl", "req", "-x509", "-newkey", "rsa:2048", "-nodes", "-subj", "/CN=amt"]
        subprocess.run([*request, "-keyout", key, "-out", certificate], check=True, capture_output=True)
        self.priority = f"NORMAL:-VERS-ALL:+VERS-TLS1.2:-KX-ALL:+{key_exchange}:%DISABLE_SAFE_RENEGOTIATION"
        self.credentials = c_void_p()
        self.call("certificate_allocate_credentials", byref(self.credentials))
        self.call("certificate_set_x509_key_file", self.credentials, certificate, key, PEM)

    def accept(self, connection):
        """Returns the decrypted connection as a file."""
        session = c_void_p()
        self.call("init", byref(session), SERVER)
        self.call("priority_set_direct", session, self.priority.encode(), None)
        self.call("credentials_set", session, CERTIFICATE, self.credentials)
        self.library.gnutls_transport_set_int2(session, connection.fileno(), connection.fileno())
        self.call("handshake", session)
        return Stream(self, session)

    def call(self, name, *arguments):
        result = self.library[f"gnutls_{name}"](*arguments)
        if result < 0:
            raise ConnectionError(f"gnutls_{name} returned {result}")
        return result


class Stream(io.IOBase):
    def __init__(self, tls, session):
        self.tls = tls
        self.session = session

    def read(self, size):
        """Reads within one record, which is enough for these short requests."""
        buffer = create_string_buffer(size)
        count = self.tls.call("record_recv", self.session, buffer, c_size_t(size))
        return buffer.raw[:count]

    def write(self, data):
        return self.tls.call("record_send", self.session, data, c_size_t(len(data))) if data else 0
