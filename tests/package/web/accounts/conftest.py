import pytest

from package.web.accounts.account_lab import open_lab


@pytest.fixture
async def lab(tmp_path, monkeypatch):
    async with open_lab(tmp_path, monkeypatch) as lab:
        yield lab
