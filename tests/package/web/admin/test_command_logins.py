"""`provd login` from another machine: an admin confirms it on the access page."""

from pathlib import Path

from package.web.page_lab import Page, config_in
from provd.config.provisioning import load_config
from provd.web.app import create_app
from provd.web.http import auth
from provd.wiring import open_parts


async def test_an_admin_confirms_a_login(tmp_path: Path) -> None:
    """The command gets its token once. A refused login gets none, and unknown codes are errors."""
    config = load_config(config_in(tmp_path, auth="on"), {"STATE_DIRECTORY": str(tmp_path / "state")})
    async with open_parts(config, {}) as parts:
        client = create_app(parts).test_client()
        here = {"Host": "127.0.0.1:8080"}
        admin_token = await auth.create_token(parts.app_state, "anna@laptop", by="a test")
        admin = {**here, "Authorization": f"Bearer {admin_token.reveal()}"}

        async def post(path: str, body: object, headers: dict[str, str], status: int) -> dict[str, str]:
            response = await client.post(path, json=body, headers=headers)
            assert response.status_code == status, await response.get_data(as_text=True)
            return await response.get_json() if status < 204 else {}

        login = await post("/api/logins", {"name": "anna@laptop"}, here, 201)
        secret = {"secret": login["secret"]}
        assert await post("/api/logins/token", secret, here, 200) == {"token": None}
        page = Page(await (await client.get("/access", headers=admin)).get_data(as_text=True))
        assert login["code"] in page.text
        await post(f"/api/logins/{login['code']}", {"role": "view"}, here, 401)
        await post(f"/api/logins/{login['code']}", {"role": "view"}, admin, 204)
        token = (await post("/api/logins/token", secret, here, 200))["token"]
        await post("/api/logins/token", secret, here, 404)
        mine = {**here, "Authorization": f"Bearer {token}"}
        assert (await client.get("/api/hosts", headers=mine)).status_code == 200
        assert (await client.get("/api/tokens", headers=mine)).status_code == 403
        names = [token.name for token in auth.list_tokens(parts.store)]
        assert names == ["anna@laptop", "anna@laptop 2"]

        login = await post("/api/logins", {"name": "anna@laptop"}, here, 201)
        assert (await client.delete(f"/api/logins/{login['code']}", headers=admin)).status_code == 204
        await post("/api/logins/token", {"secret": login["secret"]}, here, 404)
        await post(f"/api/logins/{login['code']}", {}, admin, 404)
