"""The runbook explains why it does not install a key."""

import hashlib
import shlex
import subprocess

import pytest

from _mcast_site.rollouts.procedures.instructions.cluster.keys import _has_fingerprint


@pytest.mark.parametrize(("content", "status"), [(b"collected", 0), (b"replaced", 1)])
def test_guard_stops_and_names_the_file_if_the_key_differs(tmp_path, content, status):
    key = tmp_path / "auth key"
    key.write_bytes(content)
    fingerprint = hashlib.sha256(b"mcast-collect\0collected").hexdigest()[:8]
    script = f"set -e\n{_has_fingerprint(shlex.quote(str(key)), fingerprint)}\necho OK"
    result = subprocess.run(["bash", "-c", script], capture_output=True, text=True, check=False)
    assert result.returncode == status
    assert (str(key) in result.stderr) is bool(status)
