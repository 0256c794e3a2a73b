"""The Secure Boot check names the authorities that signed shim."""

import struct

import pytest
import trio
from attrs import evolve

from package.baremetal.pxe.ipxe.loader_files import grub, program
from provd.baremetal.pxe.shim_authorities import CA_2011, CA_2023
from provd.domain.baremetal.boot_loaders import GRUB, SHIM
from provd.web.admin.readiness import secure_boot
from support.debian_packages import files_of
from support.tiers import needs

TABLE_ENTRY = 0x98 + 144
"""Where offset and size of the certificate table are, in shim and in `program`."""


def message_for(shim, parts, directory, version="2.12"):
    (directory / SHIM).write_bytes(shim)
    (directory / GRUB).write_bytes(grub(version))
    parts.baremetal.boot.use_signed_loaders(directory)
    config = evolve(parts.config, pxe=evolve(parts.config.pxe, enabled=True))
    return secure_boot(evolve(parts, config=config)).message


@pytest.mark.parametrize(
    ("names", "expected"),
    [
        ([CA_2011], f"only by {CA_2011}. Firmware that trusts only {CA_2023} refuses it"),
        ([CA_2023], f"only by {CA_2023}. Firmware that trusts only {CA_2011} refuses it"),
        ([CA_2023, CA_2011], f"signed by {CA_2011} and {CA_2023}."),
        ([f"{CA_2023} test"], "Must be disabled"),
        ([], "Must be disabled"),
    ],
)
async def test_only_the_certificate_table_counts(parts, tmp_path, names, expected):
    def encode(texts):
        return b"".join(b"\x13%c%s" % (len(text), text.encode()) for text in texts)

    shim = bytearray(program() + encode([CA_2011, CA_2023]))
    struct.pack_into("<II", shim, TABLE_ENTRY, len(shim), len(encode(names)))
    assert expected in message_for(shim + encode(names), parts, tmp_path)


async def test_an_image_with_an_old_grub_needs_secure_boot_off(parts, tmp_path):
    """The loaders of the former default image are withdrawn."""
    message_for(program(), parts, tmp_path)
    message = message_for(program(), parts, tmp_path, "2.06")
    assert message.startswith(f"Must be disabled on hosts: the image {tmp_path.name} has GRUB 2.06")


@needs("apt-get", "openssl")
async def test_agrees_with_openssl_on_each_signature_of_debians_shim(parts, tmp_path):
    shim = bytearray((files_of("shim-signed") / "usr/lib/shim/shimx64.efi.signed").read_bytes())
    start, size = struct.unpack_from("<II", shim, TABLE_ENTRY)
    assert start < start + size == len(shim)
    while start < len(shim):
        (length,) = struct.unpack_from("<I", shim, start)
        command = ["openssl", "pkcs7", "-inform", "der", "-print_certs", "-noout"]
        done = await trio.run_process(command, stdin=shim[start + 8 : start + length], capture_stdout=True)
        issuer = next(line for line in done.stdout.decode().splitlines() if line.startswith("issuer="))
        struct.pack_into("<II", shim, TABLE_ENTRY, start, length)
        assert f"only by {issuer.rpartition('=')[2].strip()}." in message_for(shim, parts, tmp_path)
        start += length + -length % 8
