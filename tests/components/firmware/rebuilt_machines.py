"""Checks a virtual machine after its rebuild."""

from components.firmware.vm_labs import messages
from deploy.lab.vm_lab.daemon import Json
from deploy.lab.vm_lab.vm_lab import VmLab


async def assert_rebuilt(vm_lab: VmLab, host: Json, operation: Json) -> list[str]:
    """The rebuild is complete, and the disk was booted via the network. Returns the activity."""
    over = await vm_lab.until_over(operation)
    told = await messages(vm_lab, host)
    assert over["outcome"] == "done", "\n".join(told)
    assert (await vm_lab.host(host))["state"] == "ready"
    assert any("fetched its boot script: local_disk" in message for message in told)
    return told
