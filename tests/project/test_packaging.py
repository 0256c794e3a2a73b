"""Each way of installing brings what provd needs. Scripts stand in for the programs of Proxmox VE."""

import ast
import json
import os
import re
import sys
import tomllib
from importlib.metadata import packages_distributions

import pytest
import yaml
from packaging.requirements import Requirement
from packaging.utils import canonicalize_name

from support.container_script import CHECKOUT, REPLICATE, create_container, create_in_cluster, pvecm, run

LIST = CHECKOUT / "deploy/debian/packages"
PACKAGES = dict(re.findall(r"^([^#\s]+) +(\w+)", LIST.read_text(), re.MULTILINE))
"""The program of each Debian package."""


def imported_modules():
    for source in (CHECKOUT / "provd").rglob("*.py"):
        for node in ast.walk(ast.parse(source.read_bytes())):
            if isinstance(node, ast.Import):
                yield from (alias.name for alias in node.names)
            elif isinstance(node, ast.ImportFrom) and not node.level:
                yield node.module


def test_all_imported_packages_are_declared():
    project = tomllib.loads((CHECKOUT / "pyproject.toml").read_text())["project"]
    declared = {canonicalize_name(Requirement(line).name) for line in project["dependencies"]}
    modules = {name.partition(".")[0] for name in imported_modules()}
    modules -= {*sys.stdlib_module_names, "provd"}
    providers = packages_distributions()
    assert "trio" in modules
    assert {name for name in modules if declared.isdisjoint(map(canonicalize_name, providers[name]))} == set()


def test_the_wheel_has_the_same_manual_as_the_other_installations():
    build = tomllib.loads((CHECKOUT / "pyproject.toml").read_text())["tool"]["hatch"]["build"]
    listed = (CHECKOUT / "deploy/debian/manual").read_text().split()
    wanted = {path: f"provd/admin/manual/files/{path}" for path in listed}
    assert wanted.items() <= build["targets"]["wheel"]["force-include"].items()


def test_all_programs_have_their_debian_package():
    assert {"ipmitool", "ssh"} <= set(PACKAGES.values())


def test_a_tagged_commit_becomes_a_release_that_depends_on_the_programs(tmp_path):
    """With a tag that is not annotated. Python, provd and its libraries are empty."""
    script = f"""
        cp -R {CHECKOUT}/deploy {CHECKOUT}/systemd {CHECKOUT}/README.md {CHECKOUT}/.python-version .
        mkdir -p provd/setup static
        echo '__version__ = "1.2.3"' >provd/__init__.py
        touch provd/__main__.py provd/setup/amd64_packages.py
        git init --quiet
        git -c user.name=test -c user.email=test@localhost commit --quiet --allow-empty --message release
        git tag v1.2.3
        dpkg-deb --field "$(deploy/debian/build)" Version Depends
    """
    uv = """case $1 in
        --version) echo uv 999 ;;
        pip) mkdir -p "$7/scapy/contrib" "$7/pygments/lexers" ;;
        python) mkdir -p "$7/cpython-3.15.0/bin" "$7/cpython-3.15.0/lib/python3.15"
            cp /bin/true "$7/cpython-3.15.0/bin/python3.15" ;;
    esac"""
    environ = {"PYTHON": sys.executable, "GIT_CONFIG_GLOBAL": os.devnull}
    done = run(tmp_path, "sh", "-euc", script, programs={"uv": uv}, **environ)
    assert done.returncode == 0, done.stderr
    fields = yaml.safe_load(done.stdout)
    assert fields["Version"] == "1.2.3"
    assert set(fields["Depends"].split(", ")) == {*PACKAGES, "libc6 (>= 2.36)", "passwd"}


@pytest.mark.parametrize("architecture", ["amd64", "arm64"])
def test_the_container_gets_the_newest_template_for_the_node(tmp_path, architecture):
    create_container(tmp_path, architecture, architecture)
    assert (tmp_path / "template").read_text().endswith(f"_13.6-1_{architecture}.tar.zst\n")


@pytest.mark.parametrize(
    ("version", "debian"), [("5.2.6", 12), ("5.3.0", 12), ("5.3.1", 13), ("6.0.9", 12), ("6.0.10", 13)]
)
def test_the_template_is_one_that_pve_container_accepts(tmp_path, version, debian):
    create_container(tmp_path, "amd64", "amd64", **{"dpkg-query": f"echo {version}"})
    assert f"/debian-{debian}-standard" in (tmp_path / "template").read_text()


def options_of_container(directory):
    words = (directory / "options").read_text().splitlines()
    return dict(zip(words[::2], words[1::2], strict=True))


STATIC = ("--address", "192.0.2.5/24", "--gateway", "192.0.2.254")


@pytest.mark.parametrize(
    ("servers", "before_tailscale", "options", "expected"),
    [
        ("192.0.2.53", "", STATIC, None),
        ("127.0.0.1 192.0.2.53 ::1 192.0.2.54", "", STATIC, "192.0.2.53 192.0.2.54"),
        ("10.8.0.1 fe80::1%vmbr0 192.0.2.53", "", STATIC, "192.0.2.53"),
        ("100.100.100.100 fd7a:115c:a1e0::53", "192.0.2.53", STATIC, "192.0.2.53"),
        ("127.0.0.53", "", STATIC, "192.0.2.254"),
        ("127.0.0.53", "", (), None),
        ("127.0.0.1", "", ("--dns", "192.0.2.9", "--dns", "2001:db8::9"), "192.0.2.9 2001:db8::9"),
    ],
)
def test_the_container_gets_reachable_dns_servers(tmp_path, servers, before_tailscale, options, expected):
    (tmp_path / "etc").mkdir()
    for name, listed in (("resolv.conf", servers), ("resolv.pre-tailscale-backup.conf", before_tailscale)):
        (tmp_path / "etc" / name).write_text("".join(f"nameserver {server}\n" for server in listed.split()))
    create_container(tmp_path, "amd64", "amd64", *options)
    assert options_of_container(tmp_path).get("--nameserver") == expected


def test_the_container_gets_the_vlan_tag(tmp_path):
    create_container(tmp_path, "amd64", "amd64", "--vlan", "20")
    assert options_of_container(tmp_path)["--net0"] == "name=eth0,bridge=vmbr0,ip=dhcp,tag=20"


@pytest.mark.parametrize(
    "options",
    [
        "--vlan 0",
        "--vlan 4095",
        "--vlan 20,mtu=9",
        "--vlan",
        "--vlan --dns",
        "--bridge vmbr9",
        "--dns pi.hole",
        "--dns 192.0.2.256",
        "--dns 127.0.0.1",
        "--update 100 --dns 192.0.2.53",
        "--address 192.0.2.5",
        "--address 192.0.2.5/33",
        "--gateway 192.0.2.1/24",
    ],
)
def test_a_bad_value_is_refused_before_the_download(tmp_path, options):
    done = create_container(tmp_path, "amd64", "amd64", *STATIC, *options.split(), pveam="touch downloaded")
    assert options.split()[0] in done.stderr
    assert not (tmp_path / "downloaded").exists()


def test_apt_runs_only_if_the_container_resolves_names(tmp_path):
    pct = """case $* in
        create*--nameserver*) touch resolves ;;
        *"address show"*) echo 2: eth0 inet 192.0.2.1/24 ;;
        *getent*) test -e resolves ;;
        *apt-get*) touch installed ;;
    esac"""
    done = create_container(tmp_path, "amd64", "amd64", pct=pct, sleep="true")
    assert "again with --dns" in done.stderr
    assert not (tmp_path / "installed").exists()
    create_container(tmp_path, "amd64", "amd64", "--dns", "192.0.2.53", pct=pct)
    assert (tmp_path / "installed").exists()


def test_no_container_is_created_for_the_package_of_another_architecture(tmp_path):
    assert "needs the package for amd64" in create_container(tmp_path, "amd64", "arm64").stderr
    assert not (tmp_path / "template").exists()


def test_a_failure_says_how_to_remove_the_container(tmp_path):
    done = create_container(tmp_path, "amd64", "amd64")
    assert done.returncode == 100
    assert done.stderr.count("pct destroy 100") == 1


def test_a_node_whose_host_name_has_a_domain_gets_a_container(tmp_path):
    pvesh = """case $2 in
        /nodes/pve1/storage) echo '[{"storage": "tank", "shared": 1, "avail": 1, "active": 1}]' ;;
        /nodes/*) echo "node: invalid format - value does not look like a valid node name" >&2; exit 255 ;;
    esac"""
    done, _ = create_in_cluster(
        tmp_path, pvecm(1, 1, 1, quorum=2), hostname="echo pve1.example.org", pvesh=pvesh
    )
    assert done.returncode == 0, done.stderr
    assert "creating container 100 on tank" in done.stderr
    assert "when pve1 fails" in done.stderr


ADD = "ha-manager add ct:100 --state started --comment provd"


@pytest.mark.parametrize(
    "status", [pvecm(1, 1, 1, quorum=2), pvecm(1, 1, 1, 1, quorum=3, absent=1)], ids=["3 of 3", "4 of 5"]
)
def test_ha_is_turned_on_if_the_cluster_can_lose_a_node(tmp_path, status):
    done, changes = create_in_cluster(tmp_path, status)
    assert done.returncode == 0
    assert changes == [ADD]
    assert "Proxmox HA restarts provd" in done.stderr


@pytest.mark.parametrize(
    ("status", "reason"),
    [
        pytest.param(pvecm(1, 1, quorum=2), "needs 3 votes (present: 2)", id="two nodes"),
        pytest.param(pvecm(1, 1, quorum=1), "needs 3 votes", id="option two_node"),
        pytest.param(pvecm(1, 1, quorum=2, absent=1), "needs 3 votes", id="QDevice is unreachable"),
        pytest.param(pvecm(1, 2, quorum=2), "loses quorum if one more node fails", id="node with two votes"),
        pytest.param("exit 2", "shows no cluster", id="single node"),
    ],
)
def test_ha_stays_off_with_a_reason_if_the_cluster_cannot_lose_a_node(tmp_path, status, reason):
    done, changes = create_in_cluster(tmp_path, status)
    assert done.returncode == 0
    assert changes == []
    assert reason in done.stderr
    assert ADD in done.stderr
    assert "Proxmox HA restarts provd" not in done.stderr


def test_a_replicated_container_is_not_added_to_ha(tmp_path):
    """tests/scenarios/old_volumes/test_own_replica.py follows the printed commands."""
    done, changes = create_in_cluster(tmp_path, pvecm(1, 1, 1, quorum=2), *REPLICATE)
    assert done.returncode == 0
    assert changes == []
    assert (tmp_path / "replicated").exists()
    assert "pvesr delete 100-0 --force" in done.stderr


@pytest.mark.parametrize(
    ("service", "guest", "removes"),
    [
        pytest.param({"sid": "ct:100", "comment": "provd"}, 100, True, id="as 0.7.0 has left it"),
        pytest.param({"sid": "ct:100", "comment": "provd"}, 1000, False, id="shared storage"),
        pytest.param({"sid": "ct:100"}, 100, False, id="the owner's own service"),
        pytest.param({"sid": "ct:1000", "comment": "provd"}, 100, False, id="another container"),
    ],
)
def test_an_update_takes_a_replicated_container_out_of_ha(tmp_path, service, guest, removes):
    jobs = [{"id": f"{guest}-{number}", "guest": guest} for number in (0, 1)]
    pvesh = f"case $2 in */resources) echo '{json.dumps([service])}' ;; *) echo '{json.dumps(jobs)}' ;; esac"
    done, changes = create_in_cluster(tmp_path, "true", "--update", "100", pvesh=pvesh)
    assert done.returncode == 0
    assert changes == (["ha-manager remove ct:100"] if removes else [])
    assert done.stderr.count("pvesr delete 100-") == 2 * removes


def test_an_update_also_finds_a_job_that_provd_has_removed_for_now(tmp_path):
    (undo := tmp_path / "etc/pve/priv/provd-paused-replication").mkdir(parents=True)
    (undo / "100-0.json").touch()
    pvesh = """case $2 in */resources) echo '[{"sid": "ct:100", "comment": "provd"}]' ;; *) echo [] ;; esac"""
    done, changes = create_in_cluster(tmp_path, "true", "--update", "100", pvesh=pvesh)
    assert done.returncode == 0
    assert changes == ["ha-manager remove ct:100"]
    assert "pvesr delete 100-0" in done.stderr


def test_an_update_leaves_a_container_in_ha_that_was_moved_to_shared_storage(tmp_path):
    pvesh = """case $2 in */resources) echo '[{"sid": "ct:100", "comment": "provd"}]' ;;
        */replication) echo '[{"id": "100-0"}]' ;;
        *) echo '[{"storage": "nas", "shared": 1, "avail": 1, "active": 1}]' ;; esac"""
    pct = '[ "$1" != config ] || echo rootfs: nas:100/vm-100-disk-0.raw'
    done, changes = create_in_cluster(tmp_path, "true", "--update", "100", pvesh=pvesh, pct=pct)
    assert done.returncode == 0
    assert changes == []


def test_a_failure_of_ha_says_how_to_remove_the_container(tmp_path):
    done, changes = create_in_cluster(tmp_path, pvecm(1, 1, 1, quorum=2), change="exit 255")
    assert done.returncode == 255
    assert changes == [ADD]
    assert "pct destroy 100" in done.stderr


def test_the_workflow_may_read_the_repository_and_publish_the_image():
    """The permissions of a job replace those of the workflow."""
    workflow = yaml.safe_load((CHECKOUT / ".github/workflows/provd.yaml").read_text())
    for job in workflow["jobs"].values():
        assert job.get("permissions", workflow["permissions"]).get("contents") in ("read", "write")
    assert "secrets.REGISTRY_TOKEN" in workflow["jobs"]["image"]["steps"][-2]["env"]["TOKEN"]
