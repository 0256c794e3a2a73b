"""A lab machine's installed system, once its root is mounted: network, SSH, and Proxmox VE's first steps.

scripts/installed.sh starts it as the only service manager. Its exit status decides what the machine does next
(`paths`). The order is that of the real units: network, sshd, pve-cluster, first boot.
"""

import os
import socket
import subprocess
import sys
import threading
import traceback
from pathlib import Path

from deploy.lab.vm_guest import network
from deploy.lab.vm_guest.paths import BUSYBOX, FIRST_BOOT, POWER, POWER_OFF, REBOOT

ROOT = Path("/")
SSHD = "/usr/sbin/sshd"
PATH = "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin"


def say(line: str) -> None:
    print("system:", line, flush=True)


def main(cluster: str) -> int:
    """Run until a program requests `reboot` or `poweroff`. Returns the exit status."""
    cluster_dir = Path(cluster)
    hostname = (ROOT / "etc/hostname").read_text().strip()
    socket.sethostname(hostname)
    subprocess.run([BUSYBOX, "mkfifo", POWER], check=True)
    threading.Thread(target=start_up, args=(hostname, cluster_dir), daemon=True).start()
    # Also open for writing, so that it has no end.
    with POWER.open("r+b", buffering=0) as words:
        word = words.readline().decode().strip()
    say(f"was told to {word}")
    from deploy.lab.vm_guest import pve

    pve.tell_cluster(ROOT, cluster_dir, online=False)
    return REBOOT if word == "reboot" else POWER_OFF


def start_up(hostname: str, cluster_dir: Path) -> None:
    """The automatic steps after the start. Errors are printed, and do not stop the machine."""
    try:
        first_boot("network-pre")
        interface = network.start(ROOT)
        # -r: see `machine.sshd`. It saves two thirds of the CPU time for a connection.
        subprocess.run([SSHD, "-r", "-E", "/var/log/sshd.log"], check=True)
        say(f"{hostname} is up, SSH answers on {interface.ip} port 22")
        first_boot("network-online")
        from deploy.lab.vm_guest import pve

        pve.start(ROOT, cluster_dir, hostname=hostname, ip=str(interface.ip))
        threading.Thread(target=pve.serve, args=(ROOT, cluster_dir, hostname), daemon=True).start()
        first_boot("multi-user")
        say("has completed its start")
    except OSError, subprocess.SubprocessError, ValueError, KeyError:
        traceback.print_exc(file=sys.stdout)
        say("could not start")


def first_boot(ordering: str) -> None:
    """Run the script at its time if its flag file exists. It is removed only after exit status 0."""
    directory = ROOT / FIRST_BOOT
    flag = directory / "pending-first-boot-setup"
    if not flag.exists() or (directory / "ordering").read_text() != ordering:
        return
    say(f"runs the first-boot script ({ordering})")
    try:
        script = subprocess.Popen(
            [directory / "proxmox-first-boot", ordering],
            stdin=subprocess.DEVNULL,
            stdout=subprocess.PIPE,
            stderr=subprocess.STDOUT,
            cwd="/",
            env={"PATH": PATH, "LANG": "C.UTF-8"},
            text=True,
            errors="replace",
        )
    except OSError as error:
        say(f"the first-boot script cannot be executed: {error}")
        return
    assert script.stdout is not None
    with (ROOT / "var/log/proxmox-first-boot.log").open("a") as log:
        for line in script.stdout:
            log.write(line)
            say(f"first boot: {line.rstrip()}")
    if script.wait() == 0:
        os.sync()
        flag.unlink(missing_ok=True)
        say("the first-boot script is done")
    else:
        say(f"the first-boot script ended with {script.returncode}, it runs again at the next boot")
