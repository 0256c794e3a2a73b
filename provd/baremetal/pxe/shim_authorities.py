"""Which of Microsoft's certificate authorities signed a shim. Firmware starts it only if it trusts one."""

from collections.abc import Collection

CA_2011 = "Microsoft Corporation UEFI CA 2011"
CA_2023 = "Microsoft UEFI CA 2023"


def find_authorities(signatures: bytes) -> tuple[str, ...]:
    """Return Microsoft's UEFI certificate authorities whose names occur in a program's certificate table.

    Only the firmware verifies signatures. DER stores a name after its length. A parser for certificates would
    cost the idle daemon megabytes.
    """
    return tuple(name for name in (CA_2011, CA_2023) if bytes([len(name)]) + name.encode() in signatures)


def describe_authorities(found: Collection[str]) -> str:
    """Return a text that says which of Microsoft's authorities signed shim, with advice if only one did."""
    if CA_2011 in found and CA_2023 in found:
        return f"shim is signed by {CA_2011} and {CA_2023}."
    if CA_2011 in found:
        return (
            f"shim is signed only by {CA_2011}. Firmware that trusts only {CA_2023} refuses it: use an image"
            " with a newer shim, or disable Secure Boot there."
        )
    if CA_2023 in found:
        return (
            f"shim is signed only by {CA_2023}. Firmware that trusts only {CA_2011} refuses it: update the"
            " firmware, or disable Secure Boot there."
        )
    return f"shim is signed by neither {CA_2011} nor {CA_2023}."
