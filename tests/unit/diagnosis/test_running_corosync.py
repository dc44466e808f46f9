"""The settings of a running corosync are compared with its file and with the other nodes."""

import pytest

from _mcast_site.diagnosis.diagnose import diagnose
from _mcast_site.diagnosis.review.summary import review
from _mcast_site.ingest.outputs.read import read

DERIVED = (
    "totem.interface.0.bindnetaddr (str) = 10.20.30.11",
    "totem.interface.0.mcastaddr (str) = 239.192.6.144",
    "totem.interface.0.mcastport (u16) = 5405",
)
"""The keys that corosync 3.1.7 adds for the cluster prod at start-up, and deletes at a reload."""


def file(totem="", *, has_ids=True):
    nodes = "".join(f"node {{\n{f'nodeid: {n}' * has_ids}\nring0_addr: 10.20.30.1{n}\n}}\n" for n in (1, 2))
    text = (
        f"totem {{\nversion: 2\ncluster_name: prod\ntransport: udp\n{totem}\n}}\nnodelist {{\n{nodes}}}\n"
        "quorum {\nprovider: corosync_votequorum\n}\n"
    )
    return read(text, "n1/corosync.conf", host="n1").facts


def daemon(host, *lines):
    text = [f"root@{host}:~# corosync-cmapctl"]
    for n in (1, 2):
        text.append(f"nodelist.node.{n - 1}.nodeid (u32) = {n}")
        text.append(f"nodelist.node.{n - 1}.ring0_addr (str) = 10.20.30.1{n}")
    text += ["quorum.provider (str) = corosync_votequorum", "totem.cluster_name (str) = prod", *lines]
    return read("\n".join([*text, "totem.transport (str) = udp", "totem.version (u32) = 2\n"]), host).facts


def faults(facts):
    return [cause.key for cause in diagnose(facts) if cause.kind.fault]


def unloaded(facts):
    gaps = review(facts, diagnose(facts), ()).unexplained
    return [gap.reason for gap in gaps if gap.at is not None and gap.at.source == "n1/corosync.conf"]


def test_derived_keys_are_not_a_difference():
    facts = [*file(), *daemon("n1", *DERIVED), *daemon("n2")]
    assert (faults(facts), unloaded(facts)) == ([], [])


def test_group_other_than_the_derived_group_is_a_difference():
    facts = [*daemon("n1", "totem.interface.0.mcastaddr (str) = 239.1.1.1"), *daemon("n2", *DERIVED)]
    assert faults(facts) == ["config-mismatch"]


@pytest.mark.parametrize(
    ("configured", "running", "key"),
    [
        ("token: 10000", (), "totem.token"),
        ("", ("totem.token (u32) = 10000",), "totem.token"),
        ("window_size: 80", ("totem.window_size (u32) = 90",), "totem.window_size"),
        ("interface {\nmcastaddr: 239.1.1.1\n}", DERIVED, "totem.interface.0.mcastaddr"),
        ("config_version: 8", ("totem.config_version (u64) = 7",), "totem.config_version"),
    ],
)
def test_file_that_the_daemon_has_not_loaded_is_reported(configured, running, key):
    (reason,) = unloaded([*file(configured), *daemon("n1", *running)])
    assert key in reason


@pytest.mark.parametrize(
    ("configured", "running"),
    [
        ("ip_dscp: cs6", ("totem.ip_dscp (u8) = 48",)),
        ("join: 50", ()),
        ("interface {\nlinknumber: 0\nbindnetaddr: 10.20.30.0\n}", DERIVED),
    ],
)
def test_equivalent_running_values_are_not_reported(configured, running):
    assert unloaded([*file(configured), *daemon("n1", *running)]) == []


def test_derived_node_ids_are_not_reported():
    assert unloaded([*file(has_ids=False), *daemon("n1")]) == []


def test_keys_that_a_filter_removed_are_not_reported():
    filtered = read("root@n1:~# corosync-cmapctl | grep version\ntotem.version (u32) = 2\n", "n1").facts
    assert unloaded([*file("token: 10000"), *filtered]) == []
