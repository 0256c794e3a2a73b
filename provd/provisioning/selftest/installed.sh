# shellcheck shell=sh disable=SC2154
# Prints the checksum of the test machine's data disk. Arguments: its serial number and its size.

for disk in "$r"/dev/disk/by-id/ata-*_"$1"; do
    [ ! -r "$disk" ] || echo "data $(head -c "$2" "$disk" | sha256sum | cut -d ' ' -f 1)"
done
echo end
