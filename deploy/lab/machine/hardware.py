"""The hardware of simulated machines, as the installer sees it through udev and DMI."""

from collections.abc import Mapping
from random import Random

from attrs import Factory, evolve, field, frozen

HOSTILE = 'O\'Brien "<b>&amp;</b>"\r\n<script>alert(1)</script> ${net0/mac} \x1b[31m'
"""A string that breaks careless code for logs, pages, shell commands or HTTP headers."""


@frozen(kw_only=True)
class Disk:
    """A block device. `size` is in bytes, `name` is the kernel name without `/dev/`."""

    name: str
    size: int
    serial: str
    model: str
    wwn: str | None = None
    usb: bool = False
    live_driver: bool = True
    """False: only the installer finds it."""
    slot: str = field(default=Factory(lambda disk: disk.name, takes_self=True))
    """What the lab and its tests call it, whatever name it has in a boot."""

    @property
    def rotational(self) -> bool:
        return not self.name.startswith("nvme") and "SSD" not in self.model

    @property
    def device(self) -> str:
        return f"/dev/{self.name}"

    @property
    def udev(self) -> dict[str, str]:
        """The properties for disk filters."""
        nvme = self.name.startswith("nvme")
        model = self.model.replace(" ", "_")
        bus = "nvme" if nvme else "usb" if self.usb else "ata"
        properties = {"DEVNAME": self.device, "DEVTYPE": "disk", "ID_MODEL": model, "SUBSYSTEM": "block"}
        links = set()
        if self.serial:
            whole = f"{model}_{self.serial}" + {"nvme": "_1", "usb": "-0:0"}.get(bus, "")
            properties |= {"ID_SERIAL": whole, "ID_SERIAL_SHORT": self.serial}
            links |= {f"{bus}-{whole}", f"{bus}-{whole.removesuffix('_1')}"}
        if not nvme:  # NVMe devices have neither
            properties |= {"ID_BUS": bus, "ID_TYPE": "disk"}
        if self.wwn is not None:
            properties |= dict.fromkeys(["ID_WWN"] if nvme else ["ID_WWN", "ID_WWN_WITH_EXTENSION"], self.wwn)
            links.add(f"{'nvme' if nvme else 'wwn'}-{self.wwn}")
        properties["DEVLINKS"] = " ".join(f"/dev/disk/by-id/{link}" for link in sorted(links))
        return properties


@frozen(kw_only=True)
class Nic:
    """A network link. `mac` is in lower case with colons, like in the kernel."""

    name: str
    mac: str
    driver: str = "igc"
    wired: bool = True
    is_volatile: bool = False
    """It is on USB, or the kernel has made up its MAC address."""

    @property
    def udev(self) -> dict[str, str]:
        """The properties for NIC filters."""
        prefix = "enx" if self.wired else "wlx"
        return {
            "ID_NET_DRIVER": self.driver,
            "ID_NET_NAME": self.name,
            "ID_NET_NAME_MAC": prefix + self.mac.replace(":", ""),
            "ID_NET_NAME_PATH": self.name,
            "INTERFACE": self.name,
            "SUBSYSTEM": "net",
        }


@frozen
class PciFunction:
    """A function of a PCI device. `driver` takes it, unless vfio-pci is told to, and loads first."""

    address: str
    pci_class: str
    id: str
    driver: str = ""


HOST_BRIDGE = PciFunction("0000:00:00.0", "060000", "8086:a707")
GRAPHICS_CARD = (
    PciFunction("0000:01:00.0", "030000", "10de:2684", "nouveau"),
    PciFunction("0000:01:00.1", "040300", "10de:22ba", "snd_hda_intel"),
)


@frozen(kw_only=True)
class Lease:
    """The DHCP lease of the machine. The installer keeps it as a static address."""

    cidr: str
    gateway: str
    dns: str
    hostname: str | None = None
    domain: str | None = None


@frozen(kw_only=True)
class Hardware:
    """A machine. It boots from the first NIC, which also has the default route."""

    disks: tuple[Disk, ...]
    nics: tuple[Nic, ...] = field()
    lease: Lease
    system: Mapping[str, str]
    baseboard: Mapping[str, str]
    chassis: Mapping[str, str]
    bios: Mapping[str, str] = field(factory=lambda: {"version": "ANRPL357.0031", "date": "10/12/2023"})
    cpu_model: str = "13th Gen Intel(R) Core(TM) i5-1340P"
    cores: int = 12
    threads: int = 16
    memory: int = 32 << 30
    uefi: bool = True
    """False: the firmware starts the first of `disks`, if that has a boot loader."""
    secure_boot: bool = False
    gpus: tuple[PciFunction, ...] = ()
    controllers: tuple[PciFunction, ...] = ()
    iommu: bool = True
    """Whether the firmware has it on."""

    @nics.validator
    def some_nic(self, attribute: object, value: tuple[Nic, ...]) -> None:
        if not value:
            raise ValueError("a machine that boots from the network has a NIC")


def nuc(mac: str, ip: str) -> Hardware:
    """A mini PC with one NVMe disk, a wired and a wireless NIC."""
    tail = mac.replace(":", "").upper()[-6:]
    return Hardware(
        disks=(
            Disk(
                name="nvme0n1",
                size=1_000_204_886_016,
                serial=f"S6B0NX{tail}",
                model="Samsung SSD 980 PRO 1TB",
                wwn=f"eui.002538{tail.lower()}0001",
            ),
        ),
        nics=(
            Nic(name="enp2s0", mac=mac),
            Nic(name="wlp0s20f3", mac=_sibling(mac), driver="iwlwifi", wired=False),
        ),
        lease=lease_of(ip),
        system={
            "name": "NUC13ANHi5",
            "serial": f"G6AN{tail}",
            "sku": "RNUC13ANHI50000",
            "uuid": f"9f1c2b00-5d3a-4c86-9be1-{mac.replace(':', '')}",
        },
        baseboard={"asset_tag": "", "name": "NUC13ANBi5", "serial": f"BTAN{tail}"},
        chassis={"asset_tag": "", "serial": "Default string", "sku": ""},
    )


def gpu_node(mac: str, ip: str) -> Hardware:
    """A tower with an NVMe boot disk, two SATA data disks, two wired NICs and a graphics card."""
    small = nuc(mac, ip)
    tail = mac.replace(":", "").upper()[-6:]
    data = (
        Disk(
            name=name,
            size=4_000_787_030_016,
            serial=f"ZW6{number}{tail}",
            model="ST4000VN006 3CW104",
            wwn=f"0x5000c500{tail.lower()}{number:02x}",
        )
        for number, name in enumerate(("sda", "sdb"))
    )
    return evolve(
        small,
        disks=(*small.disks, *data),
        nics=(Nic(name="enp2s0", mac=mac, driver="r8169"), Nic(name="enp3s0", mac=_sibling(mac))),
        system=dict(small.system) | {"name": "To Be Filled By O.E.M.", "sku": "To Be Filled By O.E.M."},
        cpu_model="AMD Ryzen 9 7950X 16-Core Processor",
        cores=16,
        threads=32,
        memory=128 << 30,
        gpus=GRAPHICS_CARD,
    )


def in_boot(hardware: Hardware, boot: int, seed: str) -> Hardware:
    """Return the hardware with the disk names of this boot.

    Linux names disks in the order in which they answer. Here, that changes with each boot.
    """
    names: dict[str, str] = {}
    for driver in {disk.name[:2] for disk in hardware.disks}:
        slots = [disk.name for disk in hardware.disks if disk.name.startswith(driver)]
        order = Random(f"{seed} {driver}").sample(slots, len(slots))
        names |= {slot: order[(place + boot) % len(slots)] for place, slot in enumerate(slots)}
    disks = (evolve(disk, name=names[disk.name], slot=disk.name) for disk in hardware.disks)
    return evolve(hardware, disks=tuple(sorted(disks, key=lambda disk: disk.name)))


def lease_of(ip: str) -> Lease:
    """A lease from a home router: an address, the router as gateway and DNS server, no host name."""
    gateway = ip.rpartition(".")[0] + ".1"
    return Lease(cidr=f"{ip}/24", gateway=gateway, dns=gateway)


def hostile(hardware: Hardware) -> Hardware:
    """The same machine with hostile vendor strings and another NIC with a hostile name."""
    evil = Nic(name=HOSTILE, mac="02:66:66:66:66:66", wired=False)
    return evolve(
        hardware,
        nics=(*hardware.nics, evil),
        system=dict(hardware.system) | {"name": HOSTILE, "serial": HOSTILE},
        baseboard=dict(hardware.baseboard) | {"asset_tag": HOSTILE},
        chassis=dict(hardware.chassis) | {"serial": HOSTILE},
    )


def _sibling(mac: str) -> str:
    """The MAC of the second NIC, which never equals that of another machine's first NIC."""
    octets = mac.split(":")
    return ":".join([f"{int(octets[0], 16) ^ 0x10:02x}", *octets[1:]])
