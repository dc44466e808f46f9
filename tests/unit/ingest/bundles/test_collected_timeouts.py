"""The loader recognises the items of an archive that reached their time limit."""

import json

import pytest

from _mcast_site.ingest.bundles import open_inputs


@pytest.mark.parametrize(
    ("fields", "expected"),
    [
        ({"error": "timeout", "detail": "no reply"}, True),
        ({"detail": "timed out after 20 s"}, True),
        ({"detail": "exit status 2: connection timed out"}, False),
    ],
    ids=["error key", "earlier release", "other failure"],
)
def test_timeout_is_read_from_the_manifest(tmp_path, fields, expected):
    item = {"path": "commands/ha.txt", "command": "ha-manager status", "status": "failed", **fields}
    manifest = {"format": "mcast-collect", "version": 1, "host": "n1", "items": [item]}
    (tmp_path / "manifest.json").write_text(json.dumps(manifest), encoding="utf-8")
    (gap,) = open_inputs((str(tmp_path),)).unread
    assert gap.has_timed_out is expected
