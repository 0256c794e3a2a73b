"""The fault report of the API: which operation it takes, and what it masks."""

from pathlib import Path

import pytest
from attrs import evolve

from package.web.page_lab import Page, get, host_in, html, note, report_of
from provd.domain.lifecycle import State
from provd.domain.text.secrets import Secret
from provd.parts import Parts
from provd.web.fault_report import operation, versions
from provd.web.fault_report.redaction import Redaction


async def test_prefers_the_newest_failed_operation(parts: Parts) -> None:
    assert "Operation: none" in await html(parts, "/api/report")
    await host_in(parts, State.READY, "pve1", 1)
    assert "Operation: 1, rebuild of pve1 (the newest one; none" in await html(parts, "/api/report")
    await host_in(parts, State.FAILED, "pve2", 2)
    await host_in(parts, State.INSTALLING, "pve3", 3)
    assert "Operation: 2, rebuild of pve2 (the newest one that failed)" in await html(parts, "/api/report")
    assert "Operation: 3, " in await html(parts, "/api/report?operation=pve3")
    assert (await get(parts, "/api/report?operation=4")).status_code == 404


async def test_the_page_links_the_report_also_of_a_removed_host(parts: Parts) -> None:
    host = await host_in(parts, State.FAILED)
    await parts.provisioning.registry.remove(host.id, "a test")
    assert "/api/report?operation=1" in Page(await html(parts, "/ops/1")).all("href")
    text = await html(parts, "/api/report?operation=1")
    assert "Hardware: the host pve1 was removed" in text
    assert "Cause: no luck" in text
    assert "answer: answer_sent" in text


async def test_has_the_releases_of_the_nodes(parts: Parts) -> None:
    last = report_of("pve1", "pve2")
    parts.monitoring.cluster_monitor.last = evolve(
        last, survey=evolve(last.survey, releases={"pve1": "9.1.4"})
    )
    text = await html(parts, "/api/report")
    assert "pve1: Proxmox VE 9.1.4 at 2026-03-01" in text
    assert "pve2: version unknown" in text


async def test_has_the_versions_of_the_loaders(parts: Parts, tmp_path: Path) -> None:
    (tmp_path / "undionly.kpxe").write_bytes(b"iPXE\x001.21.1+git20250501\x00")
    config = evolve(parts.config, pxe=evolve(parts.config.pxe, enabled=True, loader_dir=tmp_path))
    assert list(versions.loaders(config)) == ["undionly.kpxe: version 1.21.1+git20250501, default for bios"]


async def test_a_part_that_fails_hides_no_other(parts: Parts, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(versions, "installer_images", lambda db: db.execute("SELECT * FROM gone"))
    await host_in(parts, State.FAILED)
    text = await html(parts, "/api/report")
    assert "Missing in Images: OperationalError: no such table: gone" in text
    assert "Cause: no luck" in text


async def test_keeps_the_end_of_a_long_log(parts: Parts, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(operation, "MOST_LINES", 2)
    await note(parts, "the end", await host_in(parts, State.INSTALLING))
    text = await html(parts, "/api/report")
    assert "The last 2 of " in text
    assert "the end" in text


@pytest.mark.parametrize(
    ("line", "shown"),
    [
        ("E: https://anna:p@ss@apt.example/debian", "E: https://***@apt.example/debian"),
        ("GET /cm?user=a&password=abc&x=1", "GET /cm?user=a&password=***&x=1"),
        ("provd@pve!read=1b4e28ba-2fa1 refused", "provd@pve!read=*** refused"),
        ("key " + "aB3/" * 17, "key ***"),
        ("SHA-256 " + "ab12" * 16, "SHA-256 " + "ab12" * 16),
        ("proxmox-ve_9.2 with hunter2", "proxmox-ve_9.2 with ***"),
    ],
)
def test_masks_secrets_but_no_plain_word(line: str, shown: str) -> None:
    assert Redaction([Secret("proxmox"), Secret("hunter2")]).apply(line) == shown
