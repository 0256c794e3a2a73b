# Reads the UEFI boot order before the installer puts its own entry first. See the UEFI specification, chapter 3.

efivars=/sys/firmware/efi/efivars

# The content of the variable $1 in hexadecimal numbers of $2 bytes. Its file begins with four bytes of attributes.
# od cannot skip them in the file itself, because efivarfs does not support seeking.
efi_variable() {
    cat "$efivars/$1-8be4df61-93ca-11d2-aa0d-00e098032b8c" 2>/dev/null | od -An -v -j4 -tx"$2" 2>/dev/null |
        tr a-f A-F | xargs
}

# The entries for network boot at the beginning of the boot order, separated by commas. Nothing with BIOS.
#
# Most have a MAC address in their device path (03 0B). Some vendors use a path of their own, so the entry that has
# started this system counts too. The firmware skips entries that are missing, or inactive (bit 0 is not set).
leading_network_entries() {
    for entry in $(efi_variable BootOrder 2); do
        case "$(efi_variable "Boot$entry" 1)" in
            '' | ?[02468ACE]*) continue ;;
            *' 03 0B 25 00 '*) ;;
            *) [ "$entry" = "$(efi_variable BootCurrent 2)" ] || break ;;
        esac
        echo $((0x$entry))
    done | xargs | tr ' ' ,
}
