"""A cause is not probable if a counter, a setting or working traffic in the input contradicts it."""

from dataclasses import replace

import pytest

from _mcast_site.diagnosis.diagnose import diagnose
from _mcast_site.facts import hosts as h
from _mcast_site.facts.host_multicast import JoinRefused, KernelSetting, ReversePathDrops
from _mcast_site.facts.probes import Pinged
from _mcast_site.facts.snooping import Family, QuerierSeen, Snooping
from _mcast_site.ingest.outputs.read import read
from support.sites.firewalled_cluster import LOST, NODES, PORT, cluster, on_n1
from tests.unit.diagnosis.captured_hosts import DETOUR, HEALTHY, STRICT, add, change, cut, paste
from tests.unit.diagnosis.figures import mesh

OVERFLOW = "receive-buffer-overflow"
LOG = "Mar  3 10:00:{:02} {} corosync[7]:   [KNET  ] {}\n"
LINK_DOWN = "link: host: 2 link: 0 is down"


def find(key, facts):
    return next((cause for cause in diagnose(facts) if cause.key == key), None)


def certainty(key, facts):
    cause = find(key, facts)
    return cause and cause.certainty


def captured(*changes):
    facts = HEALTHY
    for apply in changes:
        facts = apply(facts)
    return facts


def socket(address="10.0.0.1", buffer=212992):
    return on_n1(
        f'UNCONN 0 0 {address}:5405 0.0.0.0:* users:(("corosync",pid=3,fd=9))\n'
        f"\t skmem:(r0,rb{buffer},t0,tb212992,f0,w0,o0,bl0,d500)\n"
    )


def nstat(overflows, *, host="n1", command="nstat -az"):
    text = f"#kernel\nUdpInDatagrams 900 0.0\nUdpRcvbufErrors {overflows} 0.0\n"
    return read(text, "nstat", host=host, command=command).facts


@pytest.mark.parametrize(
    ("facts", "expected"),
    [
        pytest.param((*socket(), *nstat(500)), "probable", id="overflows are counted"),
        pytest.param((*socket(), *nstat(0)), None, id="counter at zero"),
        pytest.param((*socket(), *nstat(3)), None, id="a few unrelated overflows"),
        pytest.param(
            (*socket(), *nstat(0, command="nstat -z")), "probable", id="increase since the last run"
        ),
        pytest.param((*socket("[fd00::1]"), *nstat(0)), "probable", id="counter of the other IP version"),
        pytest.param(
            (*socket(), *nstat(500), *nstat(0, host="n2")), "probable", id="counter of another host"
        ),
        pytest.param((*socket(buffer=8388608), *nstat(0, command="nstat -z")), "possible", id="large buffer"),
    ],
)
def test_socket_drops_are_overflows_unless_the_host_counted_none(facts, expected):
    facts = [*cluster(), LOST, *facts]
    assert certainty(OVERFLOW, facts) == expected
    assert certainty("socket-discards", facts) == (None if expected else "possible")


@pytest.mark.parametrize(("buffer", "is_advised"), [(212992, True), (8388608, False)])
def test_larger_buffers_are_advised_only_if_they_are_small(buffer, is_advised):
    cause = find(OVERFLOW, [*cluster(), LOST, *socket(buffer=buffer), *nstat(500)])
    assert (cause.certainty, "rmem_max" in cause.kind.remedy) == ("probable", is_advised)


def counted(match, dropped, others):
    return on_n1(
        f"*filter\n:INPUT ACCEPT [0:0]\n[{others}:9] -A INPUT -p tcp -j ACCEPT\n"
        f"[{dropped}:0] -A INPUT {match} -j DROP\nCOMMIT\n"
    )


@pytest.mark.parametrize(
    ("key", "match", "dropped", "others", "expected"),
    [
        (PORT, "-p udp", 40, 5000, "probable"),
        (PORT, "-p udp", 0, 5000, "possible"),
        (PORT, "-p udp", 0, 0, "probable"),  # The rules were just loaded, or come from a file.
        ("host-firewall-igmp", "-p igmp", 0, 5000, "probable"),  # The next query may still be due.
        ("host-firewall-igmp", "-p igmp", 0, 900_000, "possible"),
        ("host-firewall-igmp", "-p igmp", 2, 900_000, "probable"),
    ],
)
def test_rule_that_never_matched_is_not_probable(key, match, dropped, others, expected):
    cause = find(key, [*cluster("udp"), LOST, *counted(match, dropped, others)])
    assert (cause.certainty, bool(cause.against)) == (expected, expected == "possible")


def test_zero_counter_behind_another_dropping_table_does_not_refute_cause():
    earlier = (
        "table inet f {\n chain in {\n type filter hook input priority -5;\n udp dport 5405 drop\n }\n}\n"
    )
    facts = [*cluster("udp"), LOST, *counted("-p udp", 0, 5000), *read(earlier, "nft", host="n1").facts]
    assert certainty(PORT, facts) == "probable"


@pytest.mark.parametrize(("restart", "expected"), [(False, "possible"), (True, "probable")])
def test_counter_reset_after_incident_does_not_refute_cause(restart, expected):
    log = LOG.format(1, "n1", LINK_DOWN)
    log += "Mar  3 10:05:00 n1 corosync[9]:   [TOTEM ] Initializing transport (Kronosnet).\n" * restart
    facts = [*cluster(), *read(log, "log").facts, *counted("-p udp", 0, 5000)]
    assert certainty(PORT, facts) == expected


@pytest.mark.parametrize(
    ("packets", "mac", "is_refuted"),
    [(0, "02:00:00:00:00:02", True), (9, "02:00:00:00:00:02", False), (0, "", False)],
)
def test_rp_filter_counter_refutes_only_if_arp_succeeded(packets, mac, is_refuted):
    facts = captured(cut("1"), DETOUR, STRICT, add(ReversePathDrops(packets=packets)))
    facts = [replace(fact, mac=mac and fact.mac) if isinstance(fact, h.Neighbour) else fact for fact in facts]
    assert certainty("host-ignores", facts) == ("possible" if is_refuted else "probable")


@pytest.mark.parametrize(("pongs", "expected"), [(5000, "possible"), (4800, "probable")])
def test_old_interface_errors_are_not_probable_if_no_heartbeat_was_lost(pongs, expected):
    errors = change(
        h.InterfaceCounters, {"interface": "eth2"}, received=9000, errors=(("rx_crc_errors", 900),)
    )
    pings = change(h.KnetLink, {"link": "1"}, pings_sent=5000, pings_received=pongs, pongs_received=pongs)
    assert certainty("interface-errors", captured(errors, pings)) == expected


@pytest.mark.parametrize(("count", "expected"), [(65536, "probable"), (200, "possible")])
def test_conntrack_table_with_space_does_not_explain_a_current_failure(count, expected):
    log = "Mar  3 10:00:00 n1 kernel: nf_conntrack: table full, dropping packet\n" + LOG.format(
        1, "n1", LINK_DOWN
    )
    settings = f"net.netfilter.nf_conntrack_count = {count}\nnet.netfilter.nf_conntrack_max = 65536\n"
    assert certainty("conntrack-full", [*read(log, "log").facts, *on_n1(settings), LOST]) == expected


@pytest.mark.parametrize(
    ("host", "limit", "expected"),
    [("n1", 20, "probable"), ("n1", 1024, "possible"), ("n2", 1024, "probable")],
)
def test_rejected_join_is_not_blamed_on_a_limit_that_was_raised(host, limit, expected):
    setting = KernelSetting(where=host, name="igmp_max_memberships", value=limit)
    assert certainty("too-many-groups", [JoinRefused(where="n1"), setting]) == expected


@pytest.mark.parametrize(("hosts", "expected"), [(NODES, "possible"), (NODES[:2], "probable")])
def test_crypto_mismatch_is_not_probable_if_all_nodes_have_same_key(hosts, expected):
    log = LOG.format(1, "n2", "link: host: 1 link: 0 is down")
    log += "".join(LOG.format(n, "n2", "rx: Unable to decrypt/auth packet") for n in range(2, 9))
    keys = [h.KeyFingerprint(where=host, digest="ab12") for host in hosts]
    facts = captured(cut("0"), cut("1"), paste(f"journalctl\n{log}"))
    assert certainty("crypto-mismatch", [*facts, *keys]) == expected


def test_missing_querier_is_not_probable_if_a_querier_is_active():
    expiry = [*mesh(NODES, lambda *_: range(1, 262)), Snooping(family=Family.IGMP, on=True)]
    querier = QuerierSeen(family=Family.IGMP, address="10.0.0.254")
    assert certainty("snooping-without-querier", expiry) == "probable"
    assert certainty("snooping-without-querier", [*expiry, querier]) == "possible"


@pytest.mark.parametrize(("seconds", "expected"), [(60, "probable"), (600, "possible")])
def test_igmp_filter_is_not_probable_after_a_long_test_without_loss(seconds, expected):
    test = mesh(NODES, lambda *_: range(1, seconds + 1), of=seconds)
    assert certainty("host-firewall-igmp", [*test, *on_n1("-A INPUT -p igmp -j DROP")]) == expected


@pytest.mark.parametrize(("replies", "expected"), [(3, "probable"), (0, "possible")])
def test_lost_large_pings_indicate_a_size_limit_only_if_the_peer_answers_small_pings(replies, expected):
    runs = [("10.0.0.2", 1500, 0), ("10.0.0.2", 84, replies), ("10.0.0.3", 84, 3)]
    pings = [Pinged(peer=peer, size=size, sent=3, received=received) for peer, size, received in runs]
    assert certainty("size-limit", pings) == expected


def router(name, number, *, has_address):
    return read(
        f"root@{name}:~# cat /etc/keepalived/keepalived.conf\nvrrp_instance V {{\n interface eth0\n"
        " virtual_router_id 5\n virtual_ipaddress {\n 10.0.0.100\n }\n}\n"
        f"root@{name}:~# journalctl\nMar  3 10:00:00 {name} Keepalived_vrrp[5]: (V) Entering MASTER STATE\n"
        f"root@{name}:~# ip address\n2: eth0: <BROADCAST,MULTICAST,UP,LOWER_UP> mtu 1500 state UP\n"
        f"    inet 10.0.0.{number}/24 scope global eth0\n"
        + "    inet 10.0.0.100/32 scope global eth0\n"
        * has_address,
        name,
    ).facts


@pytest.mark.parametrize(("has_address", "expected"), [(True, "probable"), (False, "possible")])
def test_two_logged_masters_are_not_probable_if_only_one_holds_address(has_address, expected):
    facts = [*router("lb1", 1, has_address=True), *router("lb2", 2, has_address=has_address)]
    assert certainty("vrrp-two-masters", facts) == expected
