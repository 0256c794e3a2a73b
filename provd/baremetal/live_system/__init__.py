"""The live system: what a machine runs before the Proxmox installer, or instead of it.

It needs no kernel and no drivers of its own. `live.img` is the installer's initrd, followed by archives that
Linux unpacks over it:

1. drivers for NICs and disks, from the kernel package on the ISO (`images/drivers.py`),
2. `guest/`, busybox, and other programs from Debian's amd64 packages, below /provd (`system.py`),
3. /provd/settings: shell variables for one operation (`settings.py`).

`guest/init` is the first process. It runs `guest/tasks/TASK.sh` with /provd as root directory, when the
NIC that booted has an address, and all disks are in /dev. The exit status of the task decides what
is next: 0 starts the Proxmox installer from /proxmox.iso, without a reboot of the machine; 3 powers the
machine off; any other reboots it.

`guest/relay.sh` goes on beside the installer. It sends the reports `installer-disks` and `installer-log`.
Until the installer has an answer file, it asks with `no-answer` whether to reboot the machine.
When the boot loader starts the installer directly, its initrd has only 2 and 3, without a task, for the
relay. In both cases, `guest/dhcp-timeout.sh` raises the installer's DHCP timeout. A host with an arm64
processor gets no relay, and `guest/plain-init.sh` runs only that script.

To add a task, add a script, and pass its name and variables to `settings_archive`. `guest/functions.sh` has
functions for all tasks, such as:

    report progress TEXT    shows TEXT on the operation's page. At least once a minute during long work
    report failed TEXT      ends the operation, with TEXT as its cause
    ask KIND TEXT           sends TEXT, and prints the response

provd gets them as `POST $url/KIND` with the text as body and `$token` as bearer token. That token is in
`live.img`, whose URL is in the boot script. So it only proves that the sender has the host's MAC address.

This package holds the scripts, and builds their archives. The file that machines download is assembled in
`baremetal/images/live_file.py`, and the reports are handled in `provisioning/callbacks`.
"""
