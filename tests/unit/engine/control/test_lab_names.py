"""The lookup of names by prefix, and the registration of the names of persistent labs."""

import os
import socket

import pytest

from _mcast.engine.control import addresses
from _mcast.engine.control.addresses import NameTakenError, NoLabError
from _mcast.name_matching import UnknownNameError, resolve_name


@pytest.mark.parametrize(
    ("word", "found"), [("n1", "n1"), ("sw", "sw1"), ("sw1", "sw1"), ("r", "rt1"), ("n2.", "n2.bond")]
)
def test_name_resolves_by_exact_match_or_unique_prefix(word: str, found: str) -> None:
    assert resolve_name(word, ("sw1", "sw1", "n1", "n11", "n2", "n2.bond", "rt1"), "device") == found


@pytest.mark.parametrize(
    ("word", "told"),
    [
        ("n", '"n" is ambiguous and matches n1, n2'),
        ("nn1", 'unknown node "nn1"; did you mean "n1"? available names: n1, n2'),
        ("", 'unknown node ""; available names: n1, n2'),
    ],
)
def test_unknown_or_ambiguous_name_error_lists_candidates(word: str, told: str) -> None:
    with pytest.raises(UnknownNameError) as caught:
        resolve_name(word, ("n1", "n2"), "node")
    assert told in str(caught.value)


def test_lab_name_is_registered_while_daemon_listens() -> None:
    wanted = f"test-{os.getpid()}"
    name, first = addresses.claim(wanted)
    other, second = addresses.claim(wanted)
    with first, second:
        assert (name, other) == (wanted, f"{wanted}-2")
        assert wanted not in addresses.names()  # it is still being built
        with pytest.raises(NoLabError):
            addresses.connect(wanted, 1.0)
        with pytest.raises(NameTakenError):
            addresses.claim(wanted, exactly=True)
        first.listen()
        assert wanted in addresses.names()
        with addresses.connect(wanted, 1.0) as sock:
            assert addresses.credentials(sock) == (os.getpid(), os.getuid())
    assert wanted not in addresses.names()


def test_name_claimed_by_another_user_is_not_listed(monkeypatch: pytest.MonkeyPatch) -> None:
    _, sock = addresses.claim(f"taken-{os.getpid()}")
    with sock:
        sock.listen()
        monkeypatch.setattr(addresses, "credentials", lambda _: (1, os.getuid() + 1))
        assert f"taken-{os.getpid()}" not in addresses.names()


def test_peer_owned_by_another_user_is_rejected(monkeypatch: pytest.MonkeyPatch) -> None:
    here, there = socket.socketpair()
    with here, there:
        assert addresses.is_same_user(here)
        monkeypatch.setattr(os, "getuid", lambda: 4711)
        assert not addresses.is_same_user(here)
