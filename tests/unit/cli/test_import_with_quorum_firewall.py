"""An import selects the installed corosync if a firewall would block only the built-in quorum device."""

from pathlib import Path

import pytest

from _mcast.errors import ExitCode

NODES = "".join(f"node {{\nname: n{n}\nnodeid: {n}\nring0_addr: 10.0.0.{n}\n}}\n" for n in (1, 2))
CLUSTER = f"""\
totem {{\nversion: 2\ncluster_name: test\ntransport: knet\n}}
nodelist {{\n{NODES}}}
quorum {{\nprovider: corosync_votequorum
device {{\nmodel: net\nvotes: 1\nnet {{\nhost: 10.0.0.9\nalgorithm: ffsplit\n}}\n}}\n}}
"""
RULES = """\
*filter
:INPUT ACCEPT [0:0]
:FORWARD ACCEPT [0:0]
:OUTPUT ACCEPT [0:0]
-A OUTPUT -p udp --dport {port} -j DROP
COMMIT
"""


@pytest.mark.parametrize(("port", "is_blocked"), [(5403, True), (53, False)])
def test_installed_corosync_is_selected_only_if_the_built_in_device_is_blocked(
    mcast, tmp_path, monkeypatch, port, is_blocked
):
    monkeypatch.chdir(tmp_path)
    Path("corosync.conf").write_text(CLUSTER, encoding="utf-8")
    Path("n1.rules").write_text(RULES.format(port=port), encoding="utf-8")
    result = mcast("import", "corosync.conf", "n1.rules")
    assert result.code is ExitCode.PASSED
    assert ("tool: system" in result.out) is is_blocked
