"""The limits of failed sign-ins."""

import trio
import trio.testing

from package.web.accounts.account_lab import alert
from provd.domain.activity import Event
from provd.proxmox.account_login import AccountLogin
from provd.web.http.account_sign_in import AT_ONCE
from provd.web.http.attempts import ALL_ATTEMPTS, ALL_SECONDS, OWN_ATTEMPTS, OWN_SECONDS, Attempts


async def test_concurrent_guesses_stop_only_the_passwords_of_their_address(lab, monkeypatch):
    request_ticket = AccountLogin.request_ticket
    running = []
    most = []

    async def counted(*arguments):
        running.append(1)
        most.append(len(running))
        try:
            await trio.testing.wait_all_tasks_blocked(0.05)
            return await request_ticket(*arguments)
        finally:
            running.pop()

    monkeypatch.setattr(AccountLogin, "request_ticket", counted)
    async with trio.open_nursery() as nursery:
        for _ in range(OWN_ATTEMPTS * 2):
            nursery.start_soon(lab.browser().sign_in, "root", "wrong")
    assert len(lab.logins) == OWN_ATTEMPTS
    assert max(most) == AT_ONCE
    refused = await lab.browser().sign_in()
    seconds = int(refused.headers["Retry-After"])
    assert refused.status_code == 429
    assert 0 < seconds <= OWN_SECONDS
    assert f"Try again in {seconds} s" in await alert(refused)
    assert any("too many have failed" in row for row in await lab.history(Event.ACCESS_REFUSED, 2))
    assert await (await lab.with_link()).status() == 200
    assert (await lab.browser(2).sign_in()).status_code == 303


async def test_successful_sign_ins_neither_count_nor_reset_the_count(lab):
    for _ in range(OWN_ATTEMPTS):
        assert (await lab.browser().sign_in()).status_code == 303
        assert (await lab.browser().sign_in(password="wrong")).status_code == 401
    assert (await lab.browser().sign_in()).status_code == 429


async def test_an_abandoned_attempt_is_recorded(lab, monkeypatch):
    async def abandon(*_):
        scope.cancel()
        await trio.sleep_forever()

    monkeypatch.setattr(AccountLogin, "request_ticket", abandon)
    with trio.CancelScope() as scope:
        await lab.browser().sign_in()
    await lab.history(Event.ACCESS_REFUSED, 1)


async def test_the_page_does_not_ask_the_nodes_for_each_visitor(lab, monkeypatch):
    await lab.browser().send("GET", "/sign-in")
    monkeypatch.delattr(AccountLogin, "find")
    assert await lab.browser(2).status("/sign-in") == 200


async def test_many_addresses_share_one_limit(autojump_clock):
    attempts = Attempts()
    waits = [attempts.begin(str(number)) for number in range(ALL_ATTEMPTS + 1)]
    assert waits == [0] * ALL_ATTEMPTS + [ALL_SECONDS]
    await trio.sleep(ALL_SECONDS)
    assert attempts.begin("another") == 0


async def test_one_address_never_uses_up_the_shared_limit(autojump_clock):
    attempts = Attempts()
    for _ in range(3600):
        attempts.begin("guesser")
        assert attempts.begin("owner") == 0
        attempts.take_back("owner")
        await trio.sleep(1)
