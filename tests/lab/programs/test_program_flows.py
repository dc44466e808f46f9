"""A lab observes the multicast of programs, and explains their losses."""

import shutil
import socket
import sys
from contextlib import contextmanager

import pytest

from _mcast.analysis.explanation.programs.losses import find_losses
from _mcast.analysis.observations.history import History
from _mcast.analysis.observations.record import read
from _mcast.engine.runner import plan_file
from _mcast.errors import ArgumentError, LabError
from _mcast.net.wire import pcap
from multicast_harness import explain, open_lab, run_scenario
from support.fakes.runnable_images import image_cache_in, program_layer, write_root
from support.scenarios import feed
from support.scenarios.booted_sites import NO_COROSYNC, write_site

pytestmark = [pytest.mark.lab, pytest.mark.xdist_group("user-programs")]

SWITCH = "{profile: juniper-ex, querier: on}"
APART = "nodes: {pub: {on: sw1}, sub: {on: sw2}}"
FLAT = f"switches: {{sw1: {SWITCH}}}, nodes: {{pub: {{on: sw1}}, sub: {{on: sw1}}}}"
IPV6 = f"ipv6: on, {FLAT}"
TWO = "switches: {sw: {count: 2, profile: juniper-ex}}"
NO_QUERIER = f"{TWO}, links: chain, {APART}"
ROUTED = f"{TWO}, {APART}, routers: {{r1: {{nics: {{eth0: {{on: sw1}}, eth1: {{on: sw2}}}}, routes: on}}}}"
NARROW = f"switches: {{sw1: {SWITCH}, sw2: {SWITCH}}}, links: [{{between: [sw1, sw2], mtu: 1300}}], {APART}"
DUAL = (
    "switches: {sw: {count: 2, profile: juniper-ex, querier: on}}, nodes: {"
    "pub: {nics: {eth0: {on: sw1, address: 10.1.0.1/24}, eth1: {on: sw2, address: 10.2.0.1/24}}}, "
    "sub: {nics: {eth0: {on: sw1, address: 10.1.0.2/24}, eth1: {on: sw2, address: 10.2.0.2/24}}}}"
)
JUMBO = FLAT.replace("pub: {", "pub: {mtu: 9000, ").replace("querier: on", "querier: on, mtu: 1500")
CORRUPT = "impair: {corrupt: 100%, larger_than: 1000}"
BONDED_BRIDGE = (
    "switches: {sw: {count: 2, profile: juniper-ex}, "
    "sub-br: {profile: linux-bridge, bond: {mode: active-backup, on: [sw1, sw2]}}}, "
    "links: [[sw1, sw2]], nodes: {pub: {on: sw2}, sub: {on: sub-br}}"
)
RECEIVE = "bind join read"
TWENTY_GROUPS = " ".join(f"239.9.9.{number}" for number in range(1, 21))
MDNS = "--group 224.0.0.251 --port 5353"
MDNS6 = "--group ff02::fb --port 5353 --interface eth0"
PERL_RECEIVER = """
socket(S, AF_INET, SOCK_DGRAM, 0);
bind(S, pack_sockaddr_in(5000, INADDR_ANY));
setsockopt(S, IPPROTO_IP, IP_ADD_MEMBERSHIP, inet_aton("239.1.2.3") . inet_aton("10.0.0.1")) or die;
1 while recv(S, $data, 100, 0);
"""
PERL_MEMBER = (  # for an image without Perl's modules
    f"socket(S, {socket.AF_INET}, {socket.SOCK_DGRAM}, 0);"
    f"setsockopt(S, 0, {socket.IP_ADD_MEMBERSHIP}, pack('C4x4', 239, 1, 2, 3)) or die; sleep"
)
NFT = "nft 'table inet own { chain in { type filter hook input priority 0; udp dport 5000 drop; }; }'"


@pytest.fixture
def opened(tmp_path, request):
    shutil.copy(feed.__file__, tmp_path)

    @contextmanager
    def open_network(network, backend="virtual", **options):
        if backend == "virtual":
            request.getfixturevalue("kernel")
        (tmp_path / "a.scenario.yaml").write_text(f"scenario: A feed\nnetwork: {{{network}}}\n")
        with open_lab(
            "a.scenario.yaml", backend=backend, directory=tmp_path, folder=tmp_path, **options
        ) as lab:
            yield lab

    return open_network


def start(lab, node, arguments):
    program = lab.nodes[node].start(sys.executable, "-IS", "feed.py", *arguments.split(), may_exit=True)
    program.wait_for("ready", within=30)
    return program


def stored_losses(lab):
    plan = plan_file.load(lab.folder / "plan.json")
    return find_losses(History(read(lab.folder), plan), plan.duration_s)


def assert_loss(lab, device, detail):
    """Check the only loss. ``device`` must drop the datagram, and its cause must contain ``detail``."""
    (loss,) = stored_losses(lab)
    assert (loss.sender, loss.receiver, loss.delivered) == ("pub", "sub", False)
    assert device in [hop.device for hop in loss.hops if hop.passes is False]
    assert detail in loss.summary


FAULTS = {
    "no querier": (NO_QUERIER, "", RECEIVE, "sw1", "querier"),
    "ttl": (ROUTED, "--ttl 1", RECEIVE, "r1", "TTL of 1"),
    "mtu of one earlier datagram": (NARROW, "--sizes 8 1400 8 8 --count 4", RECEIVE, "sw1", "1300"),
    "mtu of fragments": (NARROW, "--sizes 2000", RECEIVE, "sw1", "1300"),
    "mtu of the sender's port": (JUMBO, "--sizes 4000", RECEIVE, "pub", "4028"),
    "corrupting trunk": (NARROW.replace("mtu: 1300", CORRUPT), "--sizes 1200", RECEIVE, "sw1", "corrupts"),
    "corrupting access link": (
        FLAT.replace("pub: {", f"pub: {{{CORRUPT}, "),
        "--sizes 1200",
        RECEIVE,
        "pub",
        "corrupts",
    ),
    "other group": (FLAT, "", f"{RECEIVE} --group 239.1.2.4", "sub", "239.1.2.4"),
    "no route": (FLAT.replace("sub: {", "sub: {default_route: none, "), "", RECEIVE, "sub", "default route"),
    "group limit": (FLAT, "", f"{RECEIVE} --earlier-groups {TWENTY_GROUPS}", "sub", "igmp_max_memberships"),
    "other port": (FLAT, "", f"{RECEIVE} --port 5001", "sub", "5001"),
    "unicast bind": (FLAT, "", f"{RECEIVE} --address sub", "sub", "10.77.0.2"),
    "other interface": (DUAL, "", f"{RECEIVE} --interface eth1", "sw1", "eth1"),
    "loopback": (FLAT, "--interface lo", RECEIVE, "pub", "loopback"),
    "other source": (
        FLAT,
        "--group 232.1.1.1",
        f"{RECEIVE} --group 232.1.1.1 --sources 10.9.9.9",
        "sub",
        "10.9.9.9",
    ),
    "blocked source": (FLAT, "", f"{RECEIVE} --block 10.77.0.1", "sub", "10.77.0.1"),
    "other IPv6 source": (
        IPV6,
        "--group ff3e::9",
        f"{RECEIVE} --group ff3e::9 --sources fd00::9",
        "sub",
        "fd00::9",
    ),
    "mDNS in one subnet without a path": (f"{TWO}, {APART}", MDNS, f"{RECEIVE} {MDNS}", "sw1", "no layer 2"),
    "unread socket": (FLAT, "", "bind join", "sub", "queue"),
}


@pytest.mark.parametrize("name", FAULTS)
def test_a_fault_is_located(opened, name):
    network, publisher, subscriber, device, detail = FAULTS[name]
    with opened(network) as lab:
        start(lab, "sub", subscriber)
        start(lab, "pub", f"send {publisher}")
        lab.sleep(10)
    assert_loss(lab, device, detail)


@pytest.mark.parametrize(
    ("node", "command", "device", "detail"),
    [
        ("sub", "iptables -A INPUT -p udp -m comment --comment 'a b' -j DROP", "sub", "-A INPUT -p udp"),
        ("sub", NFT, "sub", "udp dport 5000 drop"),
        ("sub", f"iptables -A INPUT -p udp --dport 53 -m u32 --u32 0=0 -j DROP; {NFT}", "sub", "5000 drop"),
        ("sub", "iptables-legacy -A INPUT -p igmp -j DROP", "sw1", "-p igmp"),
        ("pub", "iptables -A OUTPUT -d 224.0.0.0/4 -j DROP", "pub", "-A OUTPUT"),
        ("sub", "sysctl net.ipv4.conf.all.rp_filter=1; ip route add blackhole 10.77.0.1", "sub", "rp_filter"),
    ],
    ids=["iptables", "nft", "unrelated unsupported rule", "queries", "sender", "rp_filter"],
)
def test_a_filter_that_a_program_installs_is_named(opened, node, command, device, detail):
    with opened(FLAT) as lab:
        start(lab, "sub", RECEIVE)
        lab.nodes[node].run("sh", "-ec", f"PATH=$PATH:/usr/sbin; {command}")
        start(lab, "pub", "send --period 10")
        lab.sleep(400)
    assert_loss(lab, device, detail)


@pytest.mark.parametrize(
    ("network", "options"), [(ROUTED, MDNS), (f"ipv6: on, {ROUTED}", MDNS6)], ids=["IPv4", "IPv6"]
)
def test_link_local_traffic_is_not_lost_beyond_its_link(opened, network, options):
    with opened(network) as lab:
        start(lab, "sub", f"{RECEIVE} {options}")
        start(lab, "pub", f"send {options}")
        lab.sleep(10)
        assert "sub waits for the link-local" in lab.describe()
    assert not stored_losses(lab)


def test_link_local_traffic_of_other_links_is_not_mentioned_if_the_receiver_has_a_neighbour(opened):
    with opened(ROUTED.replace("sub: {", "near: {on: sw2}, sub: {")) as lab:
        start(lab, "sub", f"{RECEIVE} {MDNS}")
        for node in ("pub", "near"):
            start(lab, node, f"send {MDNS}")
        lab.sleep(10)
        assert "link-local" not in lab.describe()
    assert not stored_losses(lab)


def test_a_bridge_that_a_program_has_built_is_named(opened):
    nodes = (
        "nodes: {pub: {on: sw1, address: 10.1.0.10/24}, sub: {on: sw2, address: 10.1.0.20/24}, "
        "br: {nics: {eth0: {on: sw1}, eth1: {on: sw2}}}}"
    )
    build = "ip link add br0 up type bridge; ip link set eth0 master br0; ip link set eth1 master br0"
    with opened(f"switches: {{sw: {{count: 2, profile: unmanaged}}}}, {nodes}") as lab:
        lab.nodes["br"].run("sh", "-ec", f"PATH=$PATH:/usr/sbin; {build}")
        start(lab, "sub", RECEIVE)
        start(lab, "pub", "send")
        lab.sleep(5)
        assert "multicast loss" not in lab.describe()
        lab.nodes["br"].run("sh", "-ec", "PATH=$PATH:/usr/sbin; ip link set eth1 nomaster")
        lab.sleep(5)
    assert_loss(lab, "br", "from eth0 to eth1")


def test_a_rule_that_a_program_installs_on_a_router_is_named(opened):
    with opened(ROUTED) as lab:
        lab.routers["r1"].run("sh", "-ec", "PATH=$PATH:/usr/sbin; iptables -A FORWARD -o eth1 -j DROP")
        start(lab, "sub", RECEIVE)
        start(lab, "pub", "send")
        lab.sleep(10)
    assert_loss(lab, "r1", "-A FORWARD -o eth1")


def test_a_wrong_source_is_not_blamed_on_the_router_that_lacks_the_join(opened):
    with opened(ROUTED.replace("routes: on", "routes: on, forwarding: members")) as lab:
        start(lab, "sub", f"{RECEIVE} --group 232.1.1.1 --sources 10.9.9.9")
        start(lab, "pub", "send --group 232.1.1.1 --ttl 4")
        lab.sleep(10)
    (loss,) = stored_losses(lab)
    assert loss.summary == loss.hops[-1].cause


@pytest.mark.parametrize("name", ["ttl", "other interface"])
def test_a_certain_cause_is_stated_once_and_without_a_doubt(opened, name):
    network, publisher, subscriber, *_ = FAULTS[name]
    with opened(network) as lab:
        start(lab, "sub", subscriber)
        start(lab, "pub", f"send {publisher}")
        lab.sleep(3)
    (loss,) = stored_losses(lab)
    assert loss.summary == loss.stopped_at.cause
    assert "assumes" not in loss.summary


def test_a_paused_receiver_is_named_until_it_resumes(opened):
    with opened(FLAT) as lab:
        receiver = start(lab, "sub", RECEIVE)
        start(lab, "pub", "send")
        receiver.pause()
        lab.sleep(5)
        assert "paused" in lab.describe().partition("STOP  sub")[2]
        receiver.resume()
        lab.sleep(2)
    assert not stored_losses(lab)


def test_a_late_join_is_named_after_both_programs_have_exited(opened):
    with opened(FLAT) as lab:
        start(lab, "pub", "send --count 3")
        receiver = start(lab, "sub", f"{RECEIVE} --delay 5")
        lab.sleep(5)
        receiver.stop()
    assert_loss(lab, "sub", "until 5.")


def test_a_bond_failover_resends_the_reports_of_a_program(opened):
    with opened(BONDED_BRIDGE) as lab:
        start(lab, "sub", RECEIVE)
        lab.sleep(5)
        assert "239.1.2.3" not in lab.tables("sw2").groups
        lab.do(link_down=["sub-br", "sw1"])
        lab.wait_until(lambda: "239.1.2.3" in lab.tables("sw2").groups, within=5)


def test_a_sender_without_carrier_is_named(opened):
    with opened(FLAT) as lab:
        start(lab, "sub", RECEIVE)
        start(lab, "pub", "send")
        lab.sleep(5)
        lab.do(link_down="pub")
        lab.sleep(10)
    assert_loss(lab, "pub", "down")


@pytest.mark.parametrize("backend", ["netns", "virtual"])
def test_datagrams_that_the_senders_link_drops_count_as_sent(opened, backend):
    with opened(FLAT, backend) as lab:
        start(lab, "sub", RECEIVE)
        lab.do(silence={"from": "pub", "to": "sw1"})
        lab.wait_until(lambda: lab.tables("sw1").groups, within=20, every=0.1)
        start(lab, "pub", "send --count 3 --period 0").wait(within=20)
        assert [flow.count for flow in lab.nodes["pub"].multicast().sent] == [3]
    assert_loss(lab, "pub", "sw1:p1")


@pytest.mark.slow
@pytest.mark.usefixtures("kernel")
def test_the_rules_of_a_booted_node_apply_to_its_bridge(tmp_path):
    shutil.copy(feed.__file__, tmp_path)
    file = write_site(tmp_path, "", NO_COROSYNC)
    with open_lab(file, backend="virtual", directory=tmp_path, folder=tmp_path / "runs") as lab:
        node = lab.nodes["n1"]
        node.start("perl", "-MSocket=:all", "-e", PERL_RECEIVER)
        node.run("sh", "-ec", "iptables -A INPUT -i vmbr0 -j ACCEPT; iptables -P INPUT DROP")
        start(lab, "peer", "send")
        lab.sleep(5)
        assert node.multicast().joined["239.1.2.3"] == ["vmbr0"]
        assert "multicast loss" not in lab.describe()
        node.run("sh", "-c", "iptables -I INPUT -i vmbr0 -p udp -j DROP")
        lab.sleep(5)
    (loss,) = stored_losses(lab)
    assert loss.stopped_at.device == "n1"
    assert "-i vmbr0 -p udp" in loss.summary


def test_an_unknown_cause_names_the_last_place(opened):
    with opened(ROUTED) as lab:
        lab.routers["r1"].run("sh", "-c", "PATH=$PATH:/usr/sbin; tc qdisc add dev eth1 root netem loss 100%")
        start(lab, "sub", RECEIVE)
        start(lab, "pub", "send")
        lab.sleep(10)
    (loss,) = stored_losses(lab)
    assert loss.stopped_at is None
    assert "r1 on eth0" in loss.summary


@pytest.mark.parametrize(
    ("network", "options"),
    [(ROUTED, "--sizes 8 4000"), (IPV6, f"{MDNS6} --sizes 3000")],
    ids=["routed", "IPv6"],
)
def test_a_healthy_feed_has_no_loss_at_any_stage(opened, network, options):
    with opened(network) as lab:
        start(lab, "pub", f"send join {options}")
        lab.sleep(3.5)
        receiver = start(lab, "sub", f"{RECEIVE} {options}")
        for _ in range(4):
            assert "multicast loss" not in lab.describe()
            receiver.wait_for("got", within=5)
        receiver.stop()
        lab.sleep(10)
    assert not stored_losses(lab)


@pytest.mark.parametrize("backend", [pytest.param("netns", marks=pytest.mark.quick), "virtual"])
def test_flows_agree_with_the_program_and_a_live_capture(opened, backend):
    with opened(FLAT, backend, pcap=["sw1:p1"]) as lab:
        pub, sub = lab.nodes.values()
        with pytest.raises(LabError):
            sub.multicast()
        receiver = start(lab, "sub", RECEIVE)
        lab.wait_until(lambda: lab.tables("sw1").groups, within=20, every=0.05)
        start(lab, "pub", "send --count 5 --period 0 --sizes 100 --ttl 3").wait(within=20)
        lab.wait_until(lambda: len(receiver.lines("got")) == 5, within=20, every=0.05)
        assert sub.multicast().joined == {"239.1.2.3": ["eth0"]}
        assert not sub.multicast().sent
        for (flow,) in (pub.multicast().sent, sub.multicast().arrived):
            assert (flow.interface, flow.source, flow.group) == ("eth0", str(pub.address), "239.1.2.3")
            assert (flow.port, flow.ttl, flow.size, flow.count) == (5000, 3, 100, 5)
        with (lab.folder / "sw1-p1.pcap").open("rb") as file:
            assert sum(len(record.frame) == 142 for record in pcap.read(file)) == 5


@pytest.mark.parametrize("backend", ["netns", "virtual"])
def test_offloaded_segments_are_counted_and_do_not_bypass_an_mtu(opened, backend):
    with opened(NARROW, backend) as lab:
        start(lab, "sub", RECEIVE)
        lab.wait_until(lambda: lab.tables("sw2").groups, within=20, every=0.05)
        start(lab, "pub", "send --count 1 --period 0 --sizes 4200 --segment 1400").wait(within=20)
        (flow,) = lab.nodes["pub"].multicast().sent
        assert (flow.count, flow.size) == (3, 1400)
        assert not lab.nodes["sub"].multicast().arrived


@pytest.mark.slow
@pytest.mark.usefixtures("kernel")
def test_the_flows_of_a_container_are_observed(tmp_path):
    shutil.copy(feed.__file__, tmp_path)
    write_root(tmp_path / "app", program_layer("perl"))
    network = FLAT.replace("sub: {", "sub: {image: app, ")
    file = tmp_path / "a.scenario.yaml"
    file.write_text(f"scenario: A feed\nimages: {{app: {{folder: app}}}}\nnetwork: {{{network}}}\n")
    with (
        image_cache_in(tmp_path / "cache"),
        open_lab(file, backend="virtual", directory=tmp_path, folder=tmp_path / "runs") as lab,
    ):
        sub = lab.nodes["sub"]
        sub.start("perl", "-e", PERL_MEMBER)
        lab.wait_until(lambda: lab.tables("sw1").groups, within=20)
        start(lab, "pub", "send --count 3").wait(within=20)
        assert sub.multicast().joined == {"239.1.2.3": ["eth0"]}
        assert [flow.count for flow in sub.multicast().arrived] == [3]


def test_a_burst_larger_than_the_ring_is_counted_in_one_record(opened):
    with opened(FLAT) as lab:
        start(lab, "pub", "send --count 9000 --period 0 --sizes 200").wait(within=20)
        assert lab.nodes["pub"].multicast().sent[0].count == 9000
    assert (lab.folder / "run.jsonl").read_text().count('"t":"flow"') == 1


def test_flows_continue_after_a_node_has_booted_again(opened):
    with opened(FLAT) as lab:
        for _ in range(2):
            start(lab, "pub", "send --count 2").wait(within=20)
            lab.do(crash="pub")
            lab.sleep(1)
            lab.do(boot="pub")
            lab.sleep(2)
        assert lab.nodes["pub"].multicast().sent[0].count == 4


@pytest.mark.usefixtures("kernel", "opened")
def test_a_scenario_names_the_cause_and_stores_the_flows(tmp_path):
    file = tmp_path / "b.scenario.yaml"
    file.write_text(f"""\
scenario: An outage
duration: 60s
network: {{{NARROW}}}
programs:
  sender: {{on: pub, run: [{sys.executable}, -IS, feed.py, send]}}
  receiver: {{on: sub, run: [{sys.executable}, -IS, feed.py, bind, join, read]}}
timeline: [{{at: 20s, partition: sub}}, {{at: 40s, heal: all}}]
expect: [{{prints: receiver, line: got, from: 25s, until: 35s}}]
""")
    outcome = run_scenario(file, backend="virtual", folder=tmp_path, allow_programs=True)
    before, during, after = (explain(outcome.folder, "pub", "sub", at=at) for at in (10, 35, 60))
    assert (before.delivered, during.delivered, after.delivered) == (True, False, True)
    assert "partition" in during.summary
    assert outcome.verdicts[0].cause == during.summary
    with pytest.raises(ArgumentError):
        explain(outcome.folder, "sub", "pub")
