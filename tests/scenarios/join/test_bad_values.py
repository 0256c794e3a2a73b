"""The commands and the API refuse the same values. `browser/test_forms.py` has the forms."""

import json

from support.daemon.bad_hosts import BAD_VALUES, FREE_MAC, inspect_among_others
from support.daemon.command import provd
from support.daemon.world import open_world

FLAGS = {"hostname": "--name", "cidr": "--address"}


async def test_a_bad_value_gets_one_verdict(tmp_path):
    async with open_world(tmp_path / "lab", nodes=2, trusted=True) as world:
        await world.start()
        machine, host = await inspect_among_others(world)
        path = f"/api/hosts/{host['id']}"
        inspection = await world.call("GET", f"{path}/inspection")
        choice = {"inspection": inspection["operation_id"], "disks": inspection["proposal"]["disks"]}
        before = await world.call("GET", "/api/hosts/export")
        file = tmp_path / "hosts.json"

        for bad in BAD_VALUES:
            body = bad.body
            options = {"address": body.pop("address")} if "address" in body else {}
            definition = {"mac": FREE_MAC, "server_type": "nuc", **body, "options": options}
            requests = [("POST", "/api/hosts", definition), ("POST", f"{path}/edit", bad.body)]
            flags = [
                word for name, value in bad.values.items() for word in (FLAGS.get(name, f"--{name}"), value)
            ]
            commands = [("host", "edit", "new", *flags)]
            if bad.fits_install:
                install = {"hostname": "new", **choice, **bad.body}
                requests += [("POST", f"{path}/install{query}", install) for query in ("", "?dry_run=true")]
            if bad.fits_install and all(bad.values.values()):  # Without an address, it takes the lease.
                commands.append(("host", "install", "new", "--yes", *flags))
            if options:
                requests.append(("PATCH", path, {"options": options}))
            else:
                mac, *rest = flags[1:] if bad.field == "mac" else [FREE_MAC, *flags]
                commands.append(("host", "register", mac, "--type", "nuc", *rest))
            if bad.words != "belongs to the host spare" or bad.field != "mac":  # In a file, that names spare.
                file.write_text(json.dumps({"hosts": [definition]}))
                commands.append(("apply", str(file), "--yes"))

            for method, url, sent in requests:
                response = await world.client.request(method, url, json=sent)
                problem = response.json()
                assert response.status_code in (409, 422), (bad, url, problem)
                assert bad.words in problem["detail"], (bad, url)
                field = problem["field"].rpartition(".")[2]
                assert {"address": "cidr"}.get(field, field) == bad.field, (bad, url)
            for words in commands:
                ended = await provd(*words, config=world.lab.configuration)
                assert ended.status != 0, words
                assert bad.words in " ".join((ended.out + ended.err).split()), words

        assert await world.call("GET", "/api/hosts/export") == before
        assert machine.wipes() == 0
