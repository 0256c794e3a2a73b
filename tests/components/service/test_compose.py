"""Docker's Compose runs provd on Podman, from a registry and from a checkout."""

import re
import signal
from collections.abc import Iterator
from pathlib import Path

import pytest
import trio
import yaml

from components.firmware.vm_labs import TIMEOUT, needs_rack
from components.service.container import CHECKOUT_INSIDE, needs_containers
from components.service.engine import IMAGE, Engine, open_engine
from deploy.lab.homelab import ROOT_PASSWORD_HASH, free_port
from deploy.lab.machine.root_directory import write_file
from deploy.lab.vm_guest.iso import build_iso
from deploy.lab.vm_guest.packages import default_cache
from deploy.lab.vm_lab.failures import raise_first_failure
from deploy.lab.vm_lab.lan import INTERFACE, SERVER, SUBNET
from deploy.lab.vm_lab.machine import Firmware
from deploy.lab.vm_lab.vm_lab import HTTP_PORT, VmLab, open_vm_lab, write_server_types
from support.namespaces import namespaces

pytestmark = needs_containers

IN_CHECKOUT = f"{CHECKOUT_INSIDE}/deploy/container"
ALONE = "/opt/provd"
PROVISIONING = {
    "server": {"public_url": f"http://{SERVER}:{HTTP_PORT}"},
    "pxe": {"enabled": True, "interface": INTERFACE, "subnet": SUBNET},
    "credentials": {"root_password_hash": ROOT_PASSWORD_HASH},
}
VOLUME_OF_0_8_0 = "container_state"
OVERRIDE = 'services: {provd: {volumes: ["/mnt:/copies"]}}'


def compose(engine: Engine, directory: str, arguments: str, *, fails: bool = False) -> str:
    return engine.shell(f"cd {directory}; docker compose {arguments}", fails=fails)


def start(engine: Engine, directory: str, options: str = "") -> None:
    """Returns when the image's health check has passed."""
    compose(engine, directory, f"up -d --wait {options}")


def copy_compose_file(engine: Engine, variables: str) -> None:
    write_file(engine.file(f"{ALONE}/.env"), variables)
    engine.shell(f"cp {IN_CHECKOUT}/compose.yaml {ALONE}")


def running_commit(engine: Engine) -> str:
    label = '{{index .Config.Labels "org.opencontainers.image.revision"}}'
    return engine.shell(f"docker inspect --format '{label}' provd-provd-1").strip()


@pytest.fixture(scope="module")
def storage(tmp_path_factory: pytest.TempPathFactory) -> Path:
    """The tests of one worker share the layers of the image."""
    return tmp_path_factory.mktemp("images")


@pytest.fixture
def engine(storage: Path) -> Iterator[Engine]:
    with namespaces("compose") as (namespace,), open_engine(storage, namespace.name) as engine:
        engine.clone()
        yield engine


def test_the_file_alone_asks_for_the_name_of_the_image(engine: Engine) -> None:
    copy_compose_file(engine, "")
    assert "write PROVD_IMAGE=" in compose(engine, ALONE, "up -d", fails=True)


def test_a_checkout_pulls_nothing(engine: Engine) -> None:
    assert "No image to be pulled" in compose(engine, IN_CHECKOUT, "pull")


def test_the_volume_of_0_8_0_is_found_from_a_checkout_and_from_another_directory(engine: Engine) -> None:
    engine.build_layers()
    engine.publish(engine.commit())
    volume = f"{VOLUME_OF_0_8_0}:/var/lib/provd"
    engine.shell(f"docker run --rm --network host -v {volume} --entrypoint touch {IMAGE} /var/lib/provd/kept")
    write_file(engine.file(f"{IN_CHECKOUT}/compose.override.yaml"), OVERRIDE)
    write_file(engine.file("/mnt/on-the-nas"), "")
    for options in ("", "--build"):
        start(engine, IN_CHECKOUT, options)
        assert "kept" in compose(engine, IN_CHECKOUT, "exec provd ls /var/lib/provd")
    assert "on-the-nas" in compose(engine, IN_CHECKOUT, "exec provd ls /copies")

    copy_compose_file(engine, f"PROVD_IMAGE={IMAGE}\nCOMPOSE_PROJECT_NAME=container\n")
    engine.shell(f"cd {IN_CHECKOUT}; cp -a config compose.override.yaml {ALONE}")
    start(engine, ALONE)
    assert "on-the-nas" in compose(engine, ALONE, "exec provd ls /copies")
    assert "kept" in compose(engine, ALONE, "exec provd ls /var/lib/provd")
    assert engine.shell("docker ps --format '{{.Image}}'").split() == [IMAGE]


def set_up(engine: Engine) -> str:
    """Start the published image in an empty directory, and then configure it. Returns a token."""
    copy_compose_file(engine, f"PROVD_IMAGE={IMAGE}\n")
    start(engine, ALONE)
    assert f"https://{SERVER}:{HTTP_PORT}/sign-in?token=" in compose(engine, ALONE, "logs")
    write_file(engine.file(f"{ALONE}/config/provisioning.yaml"), yaml.safe_dump(PROVISIONING))
    write_server_types(engine.file(f"{ALONE}/config"))
    compose(engine, ALONE, "up -d --force-recreate")
    compose(engine, ALONE, "exec provd provd settings show")  # It waits for the start.
    build_iso(engine.file("/srv/proxmox.iso"), default_cache())
    compose(engine, ALONE, "run --rm -v /srv/proxmox.iso:/proxmox.iso:ro provd image import /proxmox.iso")
    created = compose(engine, ALONE, "exec provd provd token create test --role admin")
    return re.findall(r"provd_[\w-]+", created)[0]


async def install_and_upgrade(engine: Engine, lab: VmLab) -> None:
    first = engine.commit()
    engine.publish(first)
    lab.client.headers["Authorization"] = f"Bearer {set_up(engine)}"
    assert running_commit(engine) == first
    second = engine.commit()
    engine.publish(second)
    assert "Not published" in engine.publish(first)

    machine = lab.add_machine(Firmware.UEFI)
    host = await lab.register(machine, options={"cluster": "none"})
    operation = await lab.rebuild(host)
    await machine.power_on()
    await machine.printed("installer: wipes")
    machine.process.send_signal(signal.SIGSTOP)  # The real installer now writes for minutes.
    compose(engine, ALONE, "pull")
    start(engine, ALONE)
    assert (await lab.operation(operation))["active"]
    machine.process.send_signal(signal.SIGCONT)
    assert running_commit(engine) == second
    assert (await lab.until_over(operation))["outcome"] == "done"
    assert (await lab.host(host))["state"] == "ready"

    roll_back(engine, first)
    assert running_commit(engine) == first
    assert (await lab.host(host))["state"] == "ready"


def roll_back(engine: Engine, commit: str) -> None:
    compose(engine, ALONE, "exec provd provd backup /var/lib/provd/older.db")
    write_file(engine.file(f"{ALONE}/.env"), f"PROVD_IMAGE={IMAGE.replace('latest', f'sha-{commit[:7]}')}\n")
    compose(engine, ALONE, "stop")
    compose(engine, ALONE, "run --rm provd restore --yes /var/lib/provd/older.db")
    start(engine, ALONE)


@needs_rack
async def test_an_installation_by_pxe_outlasts_an_upgrade(tmp_path: Path, storage: Path) -> None:
    async with open_vm_lab(tmp_path, port=free_port(), token="none-yet", clustered=False) as lab:
        lab.log.touch()  # provd's log is in the journal of the machine, and so in the output of the test.
        with open_engine(storage, lab.lan.server) as engine, trio.fail_after(TIMEOUT):
            engine.clone()
            engine.build_layers()
            async with trio.open_nursery() as nursery:
                nursery.start_soon(raise_first_failure, lab)
                await install_and_upgrade(engine, lab)
                nursery.cancel_scope.cancel()
