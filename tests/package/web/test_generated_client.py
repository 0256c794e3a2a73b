"""A client that openapi-python-client generates from the OpenAPI document works without changes."""

import json
from importlib import import_module
from io import BytesIO
from pathlib import Path

import pytest
import trio

from package.web.page_lab import host_in
from provd.domain.lifecycle import State
from provd.web.app import create_app
from provd.web.http import server
from provd.web.http.openapi import document

GENERATOR = Path(__file__).parents[3] / ".venv-generator/bin/openapi-python-client"


@pytest.mark.skipif(not GENERATOR.exists(), reason="missing: the generator, which deploy/test installs")
async def test_generated_client(parts, tmp_path, monkeypatch):
    await host_in(parts, State.INSTALLING)
    app = create_app(parts)
    openapi = document(app, "1")
    (tmp_path / "openapi.json").write_text(json.dumps(openapi))
    (tmp_path / "generator.yaml").write_text("post_hooks: []")  # They only format the code.
    generate = ["generate", "--path=openapi.json", "--config=generator.yaml", "--meta=none"]
    await trio.run_process([GENERATOR, *generate], cwd=tmp_path)

    sources = {path.stem: path.read_text() for path in tmp_path.glob("provd_client/api/*/*.py")}
    for path in openapi["paths"].values():
        # A machine calls the boot routes, and the generator does not know their media types.
        for operation in (operation for operation in path.values() if "boot" not in operation["tags"]):
            for status in operation["responses"].keys() - {"default"}:
                assert f"status_code == {status}" in sources[operation["operationId"]]
    assert [path.stem for path in tmp_path.glob("provd_client/models/*response_default*")] == []

    monkeypatch.syspath_prepend(tmp_path)
    async with trio.open_nursery() as nursery:
        [address] = await nursery.start(server.serve, app, [server.listen("127.0.0.1:0")])
        await trio.to_thread.run_sync(use_client, f"http://127.0.0.1:{address[1]}")
        nursery.cancel_scope.cancel()


def use_client(url):
    models = import_module("provd_client.models")
    types = import_module("provd_client.types")
    with import_module("provd_client").Client(url) as client:

        def call(name, *arguments, **keywords):
            return import_module(f"provd_client.api.{name}").sync(*arguments, client=client, **keywords)

        wanted = models.HostDefinition(mac="52:54:00:00:00:07", server_type="compute", hostname="pve7")
        call("hosts.register_host", body=wanted)
        assert [host.hostname for host in call("hosts.list_hosts").hosts] == ["pve1", "pve7"]
        assert call("hosts.register_host", body=wanted).status == 409

        [operation] = call("operations.list_operations").operations
        later = operation.to_dict() | {"kind": "a later kind"}
        later["waiting_for"] = {"reason": "a later reason", "message": "", "request": None, "command": None}
        assert models.Operation.from_dict(later).to_dict() == later

        upload = call("images.begin_upload", body=models.UploadRequest(name="pve.iso", size=1_000_000))
        chunk = types.File(BytesIO(bytes(1000)))
        assert call("images.append_chunk", upload.id, body=chunk, upload_offset=0).offset == 1000

        assert call("service.download_backup").payload.read(15) == b"SQLite format 3"
        assert "provd_hosts" in call("service.show_metrics")
