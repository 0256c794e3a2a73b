"""The access page and its API."""

from pathlib import Path

from package.web.page_lab import Page, config_in
from provd.config.provisioning import load_config
from provd.domain.roles import Role
from provd.domain.text.secrets import Secret
from provd.store.admin.auth import User
from provd.web.app import create_app
from provd.web.http import auth
from provd.wiring import open_parts


async def test_an_admin_ends_sessions_and_tokens(tmp_path: Path) -> None:
    """The page lists them, and they are refused from the next request on."""
    config = load_config(config_in(tmp_path, auth="on"), {"STATE_DIRECTORY": str(tmp_path / "state")})
    async with open_parts(config, {}) as parts:
        client = create_app(parts).test_client()
        url = config.server.public_url

        async def signed_in(name: str, role: Role) -> dict[str, str]:
            link = await auth.create_sign_in_link(parts.store, url, user=User(name=name, role=role))
            authenticator = auth.Authenticator(parts.app_state, auth=True)
            session = await authenticator.open_session(Secret(link.reveal().partition("=")[2]))
            assert session is not None
            return {"Cookie": f"{auth.COOKIE}={session.reveal()}", "Host": "127.0.0.1:8080", "Origin": url}

        anna = await signed_in("anna", Role.ADMIN)
        ben = await signed_in("ben", Role.VIEW)
        token = await auth.create_token(parts.app_state, "ci", by="a test")
        ci = {"Authorization": f"Bearer {token.reveal()}"}

        page = Page(await (await client.get("/access", headers=anna)).get_data(as_text=True))
        assert page.all("data-ends") == ["/api/sessions/1", "/api/sessions/2", "/api/tokens/1"]
        assert "/access" in page.all("href")
        assert (await client.get("/access", headers=ben)).status_code == 403
        page = Page(await (await client.get("/", headers=ben)).get_data(as_text=True))
        assert "/access" not in page.all("href")
        assert "ben (view)" in page.text

        for credential, path in ((ben, "/api/sessions/2"), (ci, "/api/tokens/1")):
            assert (await client.get("/api/hosts", headers=credential)).status_code == 200
            assert (await client.delete(path, headers=anna)).status_code == 204
            assert (await client.get("/api/hosts", headers=credential)).status_code == 401
            assert (await client.delete(path, headers=anna)).status_code == 404
        listed = await (await client.get("/api/sessions", headers=anna)).get_json()
        assert [session["name"] for session in listed["sessions"]] == ["anna"]
        [revoked] = (await (await client.get("/api/tokens", headers=anna)).get_json())["tokens"]
        assert revoked["name"] == "ci"
        assert revoked["state"] == "revoked"
