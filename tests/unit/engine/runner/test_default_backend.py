"""The selection of a backend if the user has not specified one."""

import pytest

from _mcast.engine.runner import backends
from _mcast.errors import HostError


class Backend:
    def __init__(self, lacks):
        self._lacks = lacks

    def check_host(self):
        if self._lacks:
            raise HostError(f"no {self._lacks}", f"get {self._lacks}")


@pytest.fixture(autouse=True)
def _three(monkeypatch):
    monkeypatch.setattr(backends, "_FACTORIES", {})
    for name, lacks in (("first", "rights"), ("second", "kernel"), ("third", "")):
        backends.register(name, lambda lacks=lacks: Backend(lacks))


def test_first_available_backend_is_selected():
    assert backends.first_available(("first", "third", "second")) == "third"


def test_no_available_backend_error_lists_all_hints():
    with pytest.raises(HostError) as refused:
        backends.first_available(("first", "second"))
    assert (refused.value.missing, refused.value.cure) == (
        "no rights; no kernel",
        "get rights; or get kernel",
    )
