"""The agent bounds the time and size of everything that it reads."""

import ast
import gzip
import os
from pathlib import Path

import pytest

from _mcast_site.collect import agent
from _mcast_site.collect.items import file_items, request


def ask(operation, *timeout_s, **arguments):
    return agent.answer_all([request(operation, *timeout_s, **arguments)])[0]


def test_the_source_has_only_python_3_6_syntax():
    tree = ast.parse(Path(agent.__file__).read_text(encoding="utf-8"), feature_version=(3, 6))
    modules = {node.module for node in ast.walk(tree) if isinstance(node, ast.ImportFrom)}
    assert modules <= {"collections", "collections.abc", "pathlib", "typing"}
    annotations = [getattr(node, "annotation", None) for node in ast.walk(tree) if isinstance(node, ast.arg)]
    annotations += [node.returns for node in ast.walk(tree) if isinstance(node, ast.FunctionDef)]
    assert not [node for node in annotations if isinstance(node, ast.Subscript | ast.BinOp)]


def test_a_command_that_hangs_is_stopped():
    reply = ask("run", 0.05, arguments=["sleep", "600"], limit=100)
    assert (reply["status"], reply["detail"]) == ("failed", "timed out after 0.05 s")


def test_endless_output_is_truncated_at_line_end():
    reply = ask("run", arguments=["yes", "abc"], limit=10)
    assert (reply["status"], reply["text"]) == ("truncated", "abc\nabc\n")


def test_a_missing_program_is_absent():
    assert ask("run", arguments=["no-such-program"], limit=10)["status"] == "absent"


def test_special_files_are_not_opened_and_omitted_files_are_listed(tmp_path):
    os.mkfifo(tmp_path / "a")
    (tmp_path / "b").write_bytes(b"\xff\n12345\n")
    (tmp_path / "c").touch()
    reply = ask("read", pattern=f"{tmp_path}/*", limit=4, max_files=2)
    items = file_items(f"{tmp_path}/*", reply, str)
    assert [(item.status, item.text) for item in items] == [
        ("absent", None),
        ("truncated", "\udcff\n"),
        ("failed", None),
    ]


@pytest.mark.parametrize(
    ("limit", "status", "text"), [(100, "ok", "k1\nk2\n more\nk3\n"), (13, "truncated", "k2\n more\nk3\n")]
)
def test_rotated_logs_are_read_in_order_and_oldest_lines_are_dropped(tmp_path, limit, status, text):
    contents = {"log.3": b"k0\n", "log.2.gz": gzip.compress(b"k1"), "log.1": b"k2\n more\nx\n no\n"}
    for time_s, (name, content) in enumerate({**contents, "log": b"\0\0k3\n"}.items()):
        (tmp_path / name).write_bytes(content)
        os.utime(tmp_path / name, (time_s, time_s))
    reply = ask("read_log", path=str(tmp_path / "log"), since_s=1, keep="^k", limit=limit)
    assert (reply["status"], reply["text"]) == (status, text)


@pytest.mark.parametrize(
    ("key", "has_fingerprint"),
    [(bytes(range(128)), True), (bytes(range(100)), False), (b"password" * 32, False)],
)
def test_only_a_long_random_key_gets_a_fingerprint(tmp_path, key, has_fingerprint):
    (tmp_path / "authkey").write_bytes(key)
    reply = ask("fingerprint", path=str(tmp_path / "authkey"))
    assert reply["bytes"] == len(key)
    assert len(reply["fingerprint"] or "") == (8 if has_fingerprint else 0)
