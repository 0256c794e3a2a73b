# Inspect the machine, download the installer's ISO, check it, and start the installer.
# Variables: `iso` is its URL, `size` and `sha256` those of the prepared ISO, in which the installer's settings
# start at sector `mode_sector`. The settings of this installation replace /placeholder there.
# With `rehearsal`, the kernel lets nothing write to a disk.

. /inspect.sh

checksum() {
    {
        dd bs=1M iflag=count_bytes count=$((mode_sector * 2048)) if=/proxmox.iso
        cat /placeholder
        dd bs=1M iflag=skip_bytes skip=$(((mode_sector + 1) * 2048)) if=/proxmox.iso
    } 2>/dev/null | sha256sum | cut -d ' ' -f 1
}

if [ -z "$rehearsal" ]; then
    inspect
else
    inspect read-only
    # The installer's udev activates each volume group that it finds.
    for disk in $(list_disks); do
        blockdev --setro "/dev/$disk" && continue
        report failed "cannot make /dev/$disk read-only"
        restart "cannot make /dev/$disk read-only"
    done
fi

damaged=0
for delay in 5 10 15 20 25; do
    say "downloading the installer"
    if timeout 3600 wget -q -O /proxmox.iso "$iso" && [ "$(stat -c %s /proxmox.iso)" = "$size" ]; then
        say "checking the installer"
        [ "$(checksum)" != "$sha256" ] || { disconnect; say "starting the installer"; exit 0; }
        damaged=$((damaged + 1))
        report progress "the downloaded installer is damaged: the cause can be defective memory"
    fi
    rm -f /proxmox.iso
    say "cannot download the installer, retrying in $delay seconds"
    sleep "$delay"
done
# A boot loader would not notice the damage.
if [ $damaged != 0 ]; then
    report failed "the downloaded installer is damaged. Verify the image in provd, and test the machine's memory"
    restart "the installer is damaged"
fi
report gave-up "the live system cannot download the installer"
boot_again "cannot download the installer"
