"""The precedence of the prompt, the address and the file name when a paste is assigned to a node."""

import pytest

from _mcast_site.ingest.load import load_site
from support.sites.pasted_sessions import KNET_CONF, write

LISTING = """\
2: eno1: <BROADCAST,MULTICAST,UP,LOWER_UP> mtu 1500 qdisc mq state UP group default qlen 1000
    link/ether 02:00:00:00:00:01 brd ff:ff:ff:ff:ff:ff
    inet {address}/24 scope global eno1
"""


@pytest.mark.parametrize(
    ("prompt", "address", "file", "node"),
    [
        pytest.param("n1", "10.0.0.2", "n3.txt", "n1", id="prompt before the address"),
        pytest.param("", "10.0.0.2", "n3.txt", "n2", id="address before the file name"),
        pytest.param("other", "10.0.0.2", "n3.txt", "n2", id="address if the prompt names no node"),
        pytest.param("", "10.9.0.2", "n3.txt", "n3", id="file name as the last resort"),
        pytest.param("localhost", "10.0.0.2", "n3.txt", "n3", id="file name instead of a default name"),
        pytest.param("other", "10.9.0.2", "n3.txt", None, id="no file name despite another host's prompt"),
    ],
)
def test_paste_is_assigned_by_precedence(tmp_path, prompt, address, file, node):
    text = LISTING.format(address=address)
    if prompt:
        text = f"root@{prompt}:~# ip address\n{text}"
    site = load_site([write(tmp_path, {"corosync.conf": KNET_CONF, file: text})])
    # A listing that lacks the address of its node is not used, but the reason ends with that node.
    named = [host.device.host for host in site.hosts]
    named += [entry.reason.split()[-1] for entry in site.selection.assumptions]
    assert {"n1", "n2", "n3"}.intersection(named) == ({node} if node else set())
