"""`deploy/test --full` installs Debian's servers for their programs, and not for their services."""

from contextlib import ExitStack

from components.nodes.image import debian
from components.service.container import CHECKOUT, CHECKOUT_INSIDE, Container, needs_containers, writable

FILES = {
    "DEBIAN/control": "Package: server\nVersion: 1\nArchitecture: all\nMaintainer: none\nDescription: test\n",
    "DEBIAN/postinst": "#!/bin/sh -e\ndeb-systemd-helper enable server.service\nsystemctl daemon-reload\n"
    "deb-systemd-invoke start server.service\nupdate-rc.d older defaults\ninvoke-rc.d older start\n",
    "usr/lib/systemd/system/server.service": "[Service]\nExecStart=sleep 600\n"
    "[Install]\nWantedBy=multi-user.target\n",
    "etc/init.d/older": "#!/bin/sh\n### BEGIN INIT INFO\n# Provides: older\n# Default-Start: 2 3 4 5\n"
    "# Default-Stop: 0 1 6\n### END INIT INFO\n",
}


@needs_containers
def test_no_service_is_started_or_enabled():
    with writable(debian() / "root") as root, ExitStack() as stack:
        machine = Container(root, {CHECKOUT: CHECKOUT_INSIDE})
        stack.callback(machine.cut_power)
        for name, text in FILES.items():
            path = machine.root / "srv/server" / name
            path.parent.mkdir(parents=True, exist_ok=True)
            path.write_text(text)
            path.chmod(0o755)
        machine.power_on()
        machine.run("dpkg-deb", "--build", "/srv/server")
        command = f". {CHECKOUT_INSIDE}/deploy/environment.sh; apt_install /srv/server.deb"
        assert "installing with apt: server\n" in machine.run("bash", "-euo", "pipefail", "-c", command)

        def states():
            return machine.run("systemctl", "is-active", "server", "older", check=False).split()

        assert states() == ["inactive", "inactive"]
        machine.cut_power()
        machine.power_on()
        assert states() == ["inactive", "inactive"]
        machine.run("systemctl", "start", "server", "older")
        assert states() == ["active", "active"]
