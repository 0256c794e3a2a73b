"""The commands for the virtual machine of a test installation. Source: qemu-server 9.2."""

from base64 import b64encode
from hashlib import sha256
from importlib.resources import files

from provd.domain.provisioning.selftest import DATA_BYTES, DISK_GIB, Selftest, Vm
from provd.proxmox.ssh.shell import shell

_SCRIPT = files(__package__).joinpath("machine.sh").read_text()


def create_command(test: Selftest) -> str:
    """Return the shell command that creates the test's virtual machine, with a data disk of known content."""
    return _command(
        "create", test, _data_line(test.vm), str(DATA_BYTES), *_disks(test), "--", *_options(test)
    )


def start_command(test: Selftest) -> str:
    """Return the shell command that starts the test's virtual machine."""
    return _command("start", test)


def watch_command(test: Selftest) -> str:
    """Return the shell command that prints the `state` of the test machine, unless that has moved."""
    return _command("watch", test)


def destroy_command(test: Selftest) -> str:
    """Return the shell command that destroys the test's virtual machine.

    It prints `unmarked` or `moved NODE` if it leaves the machine alone.
    """
    return _command("destroy", test)


def data_digest(vm: Vm) -> str:
    """Return the SHA-256 digest that the machine's data disk had when it was created."""
    line = f"{_data_line(vm)}\n".encode()
    return sha256((line * (DATA_BYTES // len(line) + 1))[:DATA_BYTES]).hexdigest()


def _command(action: str, test: Selftest, *arguments: str) -> str:
    """Return the shell command that runs an `action` of `machine.sh` on the test's virtual machine."""
    vm = test.vm
    return shell(_SCRIPT, action, str(vm.vmid), vm.mark, vm.serial, test.place.storage, *arguments)


def _data_line(vm: Vm) -> str:
    """Return the line of text with which the machine's data disk is filled."""
    return f"The installer must not change this disk of {vm.name}."


def _options(test: Selftest) -> list[str]:
    """Return the `qm` arguments for the test machine's name, firmware, CPU, memory, NIC and identity."""
    vm = test.vm
    place = test.place
    tag = "" if place.vlan is None else f",tag={place.vlan}"
    return _as_arguments(
        {
            "name": vm.name,
            "description": "A test installation of provd, which destroys this machine afterwards. "
            f"You may do that, too. Mark: {vm.mark}",
            "ostype": "l26",
            "machine": "q35",
            "bios": "ovmf" if test.model.uefi else "seabios",
            "cpu": "host",
            "cores": "2",
            "memory": str(test.memory_mib),
            "balloon": "0",
            # OVMF does not boot from the network without it.
            "rng0": "source=/dev/urandom",
            "net0": f"virtio={vm.mac},bridge={place.bridge}{tag}",
            "smbios1": f"uuid={vm.uuid},serial={b64encode(vm.serial.encode()).decode()},base64=1",
        }
    )


def _disks(test: Selftest) -> list[str]:
    """Return the `qm` arguments for the test machine's boot order and its system, EFI and data disks.

    They are SATA disks, because udev and the live system read different serial numbers from SCSI disks.
    """
    model = test.model
    storage = test.place.storage
    system = {
        f"sata{number}": f"{storage}:{DISK_GIB},serial={serial},backup=0"
        for number, serial in enumerate(test.vm.system_disks(model.disks), start=1)
    }
    variables = {"efidisk0": f"{storage}:1,efitype=4m,pre-enrolled-keys={model.secure_boot:d}"}
    return _as_arguments(
        {
            "boot": f"order={';'.join(['net0', *system])}",
            **(variables if model.uefi else {}),
            **system,
            # An installer that ignores the selection takes the first disk.
            "sata0": f"{storage}:0,serial={test.vm.data_disk},backup=0,import-from=",
        }
    )


def _as_arguments(options: dict[str, str]) -> list[str]:
    return [word for name, value in options.items() for word in (f"--{name}", value)]
