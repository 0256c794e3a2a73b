"""The virtual machine of a test installation."""

from provd.domain.provisioning.selftest import Model, Selftest, Vm, VmPlace

VM = Vm.of("0123456789abcdef" * 2)
TEST = Selftest(
    model=Model(host_id=1, name="pve1", uefi=True, secure_boot=True, filesystem="zfs", raid="raid1", disks=2),
    place=VmPlace(node="pve2", storage="local", bridge="vmbr0"),
    vm=VM,
    memory_mib=8192,
    image_id=1,
    image="proxmox-ve_9.2-1",
)
