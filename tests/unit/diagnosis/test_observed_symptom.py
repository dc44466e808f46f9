"""The observed symptom includes stalls, pauses, damaged frames and the delivery in each direction."""

from datetime import UTC, datetime

import pytest

from _mcast_site.diagnosis.fact_index import FactIndex
from _mcast_site.diagnosis.topics.hosts.link_directions import LinkDirection
from _mcast_site.health.observation import observe
from _mcast_site.ingest.load import load_site
from tests.unit.diagnosis.link_status import statistics, status

NOW_S = datetime(2025, 3, 3, 12, tzinfo=UTC).timestamp()
MONTHS = 8_000_000
CONFIG = (
    "totem {\n version: 2\n cluster_name: site\n transport: knet\n}\nnodelist {\n"
    " node {\n  name: n1\n  nodeid: 1\n  ring0_addr: 10.0.0.1\n }\n"
    " node {\n  name: n2\n  nodeid: 2\n  ring0_addr: 10.0.0.2\n }\n}\n"
)
RETRANSMIT = "[TOTEM ] Retransmit List: 2f 34"
TOKEN_LOST = "[TOTEM ] A processor failed, forming new configuration."


def log(host, *entries):
    return "".join(
        f"{datetime.fromtimestamp(NOW_S - age_s, UTC):%b %d %H:%M:%S} {host} corosync[7]:   {message}\n"
        for age_s, message in entries
    )


def write_cluster(folder, outputs):
    (folder / "corosync.conf").write_text(CONFIG)
    for host, texts in outputs.items():
        parts = (f"root@{host}:~# {command}\n{text}" for command, text in texts.items() if text)
        (folder / f"{host}.txt").write_text("".join(parts))
    return [str(path) for path in sorted(folder.iterdir())]


def link_outputs(first, second, down_s):
    outputs = {}
    for host, peer, counters in (("n1", 2, first), ("n2", 1, second)):
        entries = [(down_s, f"[KNET  ] link: host: {peer} link: 0 is down")] if down_s else []
        outputs[host] = {
            "corosync-quorumtool -s": status(2 if first[4:] == (1,) else 1),
            "corosync-cmapctl -m stats": counters and statistics(peer, *counters),
            "journalctl -u corosync": log(host, *entries),
        }
    return outputs


def observed(folder, outputs):
    return observe(FactIndex(load_site(write_cluster(folder, outputs)).outputs().facts))


def aged(sent, answered, received, *rest):
    return (MONTHS + sent, MONTHS + answered, MONTHS + received, *rest)


DIRECTIONS = {
    "one-way loss": ((65, 10, 10), (65, 10, 47), 0, ("all", "none")),
    "loss in both directions": ((65, 10, 10), (65, 10, 11), 52, ("none", "none")),
    "one-way loss after months": (aged(60, 0, 900), aged(960, 900, 37), 58, ("all", "none")),
    "timer drift before an outage": (aged(60, 0, 900), aged(960, 900, 0), 58, ("none", "none")),
    "old loss before an outage": (aged(460, 0, 0), aged(460, 0, 200), 58, (None, "none")),
    "months of history without a log": (aged(60, 0, 0), aged(60, 0, 37), 0, (None, "none")),
    "restart during an outage": (aged(60, 0, 0), (45, 0, 0, 0), 0, ("none", "none")),
    "one-way loss since a restart": (aged(60, 0, 0), (45, 0, 40, 0), 0, ("all", "none")),
    "different ping intervals": ((260, 200, 100), (130, 100, 200), 0, (None, None)),
    "some pings answered during an outage": ((65, 30, 30), (65, 30, 52), 52, ("all", None)),
    "outage that has just begun": ((13, 10, 10), (13, 10, 10), 0, (None, None)),
    "peer without statistics": ((65, 10, 10), None, 52, (None, None)),
    "healthy, collected apart": (aged(0, 0, 9, 3, 1), aged(609, 609, 600, 3, 1), 0, ("all", "all")),
    "healthy after a restart": (aged(30, 0, 0, 2, 1), (90, 90, 90, 1, 1), 0, ("all", "all")),
    "random loss from one node": ((200, 161, 158, 1, 1), (200, 158, 200, 1, 1), 0, ("all", "some")),
}  # fmt: skip


@pytest.mark.parametrize("name", DIRECTIONS)
def test_directions_are_derived_only_from_unambiguous_counters(tmp_path, name):
    first, second, down_s, expected = DIRECTIONS[name]
    directions = observed(tmp_path, link_outputs(first, second, down_s)).directions
    assert (
        directions.get(LinkDirection(0, "n1", "n2")),
        directions.get(LinkDirection(0, "n2", "n1")),
    ) == expected


@pytest.mark.parametrize(
    ("entries", "is_stalled"),
    [
        ([(age_s, RETRANSMIT) for age_s in range(40, 0, -1)], True),
        ([(age_s, RETRANSMIT) for age_s in range(340, 300, -1)], False),
        ([(3, RETRANSMIT)], False),
        ([(4, TOKEN_LOST)], True),
        ([(14, TOKEN_LOST), (9, "[TOTEM ] A new membership (1.d) was formed. Members left: 2")], False),
    ],
)
def test_only_a_current_disturbance_is_a_stall(tmp_path, entries, is_stalled):
    outputs = {"corosync-quorumtool -s": status(2), "journalctl -u corosync": log("n1", *entries)}
    assert observed(tmp_path, {"n1": outputs}).is_stalled is is_stalled


def test_a_scheduling_pause_names_the_paused_node(tmp_path):
    pause = "[MAIN  ] Corosync main process was not scheduled for 9000.0 ms (threshold is 800.0 ms)."
    outputs = {"journalctl -u corosync": log("n2", (20, pause), (20, TOKEN_LOST))}
    assert observed(tmp_path, {"n2": outputs}).paused == ("n2",)


@pytest.mark.parametrize(
    ("counters", "expected"),
    [
        ("rx_crc_errors: 900", {"n1": ("eth0",)}),
        ("rx_crc_errors: 3", {}),
        ("rx_errors: 900\n     rx_missed_errors: 900", {}),
        ("tx_errors: 900", {}),
    ],
)
def test_receive_errors_count_only_damaged_frames(tmp_path, counters, expected):
    outputs = {
        "ip address": "2: eth0: <BROADCAST,MULTICAST,UP,LOWER_UP> mtu 1500 state UP\n"
        "    inet 10.0.0.1/24 scope global eth0\n",
        "ethtool -S eth0": f"NIC statistics:\n     rx_packets: 10000\n     {counters}\n",
    }
    assert observed(tmp_path, {"n1": outputs}).receive_errors == expected


@pytest.mark.parametrize(("age_s", "restarted"), [(60, ("n2",)), (298, ())])
def test_start_counts_as_a_restart_only_while_another_node_keeps_running(tmp_path, age_s, restarted):
    start = "[TOTEM ] Initializing transport (Kronosnet)."
    logs = {"n1": log("n1", (300, start), (20, TOKEN_LOST)), "n2": log("n2", (age_s, start))}
    outputs = {
        host: {"corosync-quorumtool -s": status(1), "journalctl -u corosync": text}
        for host, text in logs.items()
    }
    assert observed(tmp_path, outputs).restarted == restarted


@pytest.mark.parametrize(("is_stalled", "counts"), [(True, {"n1": 1}), (False, {})])
def test_logged_ring_is_newer_than_the_status_only_in_a_stalled_ring(tmp_path, is_stalled, counts):
    entries = [
        (300, "[TOTEM ] A new membership (1.9) was formed. Members joined: 1 2"),
        (300, "[QUORUM] Members[2]: 1 2"),
        (20, "[TOTEM ] A new membership (1.d) was formed. Members left: 2"),
    ]
    outputs = {
        "n1": {
            "corosync-quorumtool -s": status(2),
            "journalctl -u corosync": log("n1", *entries, *[(5, TOKEN_LOST)] * is_stalled),
        },
        "n2": {"corosync-quorumtool -s": status(1)},
    }
    assert {node: ring.count for node, ring in observed(tmp_path, outputs).newer_rings.items()} == counts
