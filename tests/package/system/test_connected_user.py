"""The name under which a command on provd's machine acts."""

import socket
from unittest.mock import Mock

import pytest

from provd.system.http.local_socket import connected_user


@pytest.mark.parametrize(("user", "actor"), [("root", "root"), ("provd", "user provd")])
def test_the_owner_never_has_the_name_of_the_daemon(monkeypatch, user, actor):
    monkeypatch.setattr("pwd.getpwuid", lambda _: Mock(pw_name=user))
    ours, theirs = socket.socketpair()
    with ours, theirs:
        assert connected_user(ours) == actor
