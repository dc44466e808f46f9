"""JSON-RPC over a unix socket, against a daemon of our own in a thread."""

import json
import select
import socket
import threading
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from pathlib import Path

import pytest

from _mcast.engine.netns.switches.json_rpc import JsonRpc
from _mcast.errors import LabError

LIMIT_S = 5.0
Serve = Callable[[socket.socket], None]


@contextmanager
def daemon(folder: Path, serve: Serve) -> Iterator[JsonRpc]:
    """A connection to a daemon that does ``serve`` with it."""
    with socket.socket(socket.AF_UNIX) as listening:
        listening.bind(str(folder / "x.sock"))
        listening.listen()

        def accept() -> None:
            with listening.accept()[0] as accepted:
                serve(accepted)

        thread = threading.Thread(target=accept)
        thread.start()
        client = JsonRpc(folder / "x.sock", "the daemon", LIMIT_S)
        try:
            yield client
        finally:
            client.close()
            thread.join()


def answer(accepted: socket.socket, **fields: object) -> None:
    request = json.loads(accepted.recv(1000))
    accepted.sendall(json.dumps({"id": request["id"], "result": None, "error": None} | fields).encode())


def test_fragmented_response_is_reassembled(tmp_path: Path) -> None:
    def serve(accepted: socket.socket) -> None:
        request = json.loads(accepted.recv(1000))
        assert request["method"] == "mdb/show"
        assert request["params"] == ["br0"]
        for byte in json.dumps({"id": request["id"], "result": "ü: {}", "error": None}, ensure_ascii=False):
            accepted.sendall(byte.encode())

    with daemon(tmp_path, serve) as client:
        assert client.call("mdb/show", "br0", limit_s=LIMIT_S) == "ü: {}"


def test_multibyte_character_may_span_two_reads(tmp_path: Path) -> None:
    sent, seen = threading.Event(), threading.Event()

    def serve(accepted: socket.socket) -> None:
        request = json.loads(accepted.recv(1000))
        data = json.dumps({"id": request["id"], "result": "ü", "error": None}, ensure_ascii=False).encode()
        at = data.index("ü".encode()) + 1
        accepted.sendall(data[:at])
        sent.set()
        assert seen.wait(LIMIT_S)
        accepted.sendall(data[at:])
        accepted.recv(1)

    with daemon(tmp_path, serve) as client:
        client.ask("x")
        assert sent.wait(LIMIT_S)
        assert list(client.answers()) == []
        seen.set()
        select.select([client.fileno()], [], [], LIMIT_S)
        assert [one.result for one in client.answers()] == ["ü"]


def test_responses_to_asynchronous_requests_are_buffered(tmp_path: Path) -> None:
    def serve(accepted: socket.socket) -> None:
        text = b""
        while text.count(b"}") < 2:
            text += accepted.recv(1000)
        for number in (1, 2):
            accepted.sendall(json.dumps({"id": number, "result": number * 10, "error": None}).encode())
        accepted.recv(1)

    with daemon(tmp_path, serve) as client:
        asked = client.ask("first")
        assert client.call("second", limit_s=LIMIT_S) == 20
        assert [(one.request, one.result) for one in client.answers()] == [(asked, 10)]
        assert list(client.answers()) == []


def test_echo_request_from_daemon_is_answered(tmp_path: Path) -> None:
    echoed: list[object] = []

    def serve(accepted: socket.socket) -> None:
        request = json.loads(accepted.recv(1000))
        accepted.sendall(json.dumps({"method": "echo", "params": [7], "id": "echo"}).encode())
        echoed.append(json.loads(accepted.recv(1000)))
        accepted.sendall(json.dumps({"id": request["id"], "result": True, "error": None}).encode())

    with daemon(tmp_path, serve) as client:
        assert client.call("x", limit_s=LIMIT_S) is True
    assert echoed == [{"result": [7], "error": None, "id": "echo"}]


def test_error_response_names_daemon_and_method(tmp_path: Path) -> None:
    said = "the daemon rejected mdb/show: no such bridge"
    with (
        daemon(tmp_path, lambda accepted: answer(accepted, error="no such bridge")) as client,
        pytest.raises(LabError, match=said),
    ):
        client.call("mdb/show", "br1", limit_s=LIMIT_S)


def test_call_to_unresponsive_daemon_times_out(tmp_path: Path) -> None:
    done = threading.Event()

    def serve(accepted: socket.socket) -> None:
        accepted.recv(1000)
        done.wait(LIMIT_S)

    with daemon(tmp_path, serve) as client:
        with pytest.raises(LabError, match=r"timed out after 0\.05 s waiting for the daemon to respond to x"):
            client.call("x", limit_s=0.05)
        done.set()


def test_daemon_exit_during_call_raises_error(tmp_path: Path) -> None:
    def serve(accepted: socket.socket) -> None:
        accepted.recv(1000)

    said = "lost the connection to the daemon: connection closed by peer"
    with daemon(tmp_path, serve) as client, pytest.raises(LabError, match=said):
        client.call("x", limit_s=LIMIT_S)


def test_connect_times_out_if_daemon_never_listens(tmp_path: Path) -> None:
    with pytest.raises(
        LabError, match=r"after 0\.01 s waiting for the daemon to accept connections: No such file"
    ):
        JsonRpc(tmp_path / "none.sock", "the daemon", 0.01)
