"""A valid installation plan for tests, which change single fields with `evolve`."""

from provd.domain.provisioning.install_plan import InstallPlan
from provd.domain.text.secrets import Secret

HASH = "$y$j9T$U5J89FSHMFqLqsbwt.dqw0$wVLZ5IBZalitd2qvYwn5YdZvWXXYJVdpYiC3OW6Uvd."

PLAN = InstallPlan(
    hostname="nuc1",
    domain="lab.example",
    country="at",
    keyboard="de",
    timezone="Europe/Vienna",
    mailto="ops@lab.example",
    root_password_hash=Secret(HASH),
    address=None,
    management_nic=None,
    filesystem="ext4",
    raid=None,
    disks=("/dev/nvme0n1",),
)
