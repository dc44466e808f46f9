"""Generated rules of both syntaxes: the kernel, the model, the needs and the diagnosis agree."""

import subprocess
import tempfile
from pathlib import Path

import pytest
from hypothesis import HealthCheck, given, settings
from hypothesis import strategies as st

from _mcast.engine.netns.linux.namespaces import inside
from _mcast.net.protocols.firewall.outcomes import Extent
from _mcast.net.protocols.firewall.packet import Direction
from _mcast.plan.settings.firewall import read_rules
from _mcast_site.diagnosis.fact_index import FactIndex
from _mcast_site.diagnosis.topics.firewall.flows import HostFlow, Purpose
from _mcast_site.diagnosis.topics.firewall.host_firewall import host_firewalls
from _mcast_site.ingest.load import load_site
from _mcast_site.ingest.node_firewalls.compiler import compile_node_firewall
from _mcast_site.ingest.node_firewalls.selection import SiteFirewalls
from _mcast_site.ingest.outputs.read import read
from tests.lab.firewall_stage import OWN, firewall_stage
from tests.lab.firewalls.rule_comparison import MARKERS, PACKETS, differences, in_chain
from tests.lab.firewalls.rule_strategies import matches

pytestmark = MARKERS
EXAMPLES = settings(
    max_examples=40,
    deadline=None,
    derandomize=True,
    suppress_health_check=[HealthCheck.function_scoped_fixture, HealthCheck.too_slow],
)


@pytest.fixture(scope="module")
def stage():
    with firewall_stage() as made:
        yield made


def load_callers(stage, listings):
    """Return the kernel's rules as the needs read them from files, and as the diagnosis reads a paste."""
    paste = ""
    with tempfile.TemporaryDirectory() as folder:
        files = {"network/interfaces": "auto eth0\niface eth0 inet static\n  address 10.0.0.2/24\n"}
        for name, command in listings.items():
            with inside(stage._fabric.host_fd(OWN)):
                files[name] = subprocess.check_output(command.split(), text=True, timeout=30)
            paste += f"root@{OWN}:~# {command}\n{files[name]}"
        for name, text in files.items():
            path = Path(folder, OWN, "etc", name)
            path.parent.mkdir(parents=True, exist_ok=True)
            path.write_text(text)
        site = load_site([Path(folder)])
        own, host = SiteFirewalls(site, [OWN]).of(OWN), site.hosts[0].device
        of_needs = compile_node_firewall(None, own, node=OWN, host=host, cluster=None, management=None)
    return of_needs, host_firewalls(FactIndex(read(paste).facts))[OWN]


def flow_of(packet, direction):
    return HostFlow(
        purpose=Purpose.GROUP,
        is_outgoing=direction is Direction.OUT,
        protocol=str(packet.protocol),
        source=str(packet.source),
        destination=str(packet.destination),
        source_port=packet.source_port,
        destination_port=packet.destination_port,
        message_type=packet.message_type,
        ttl=packet.hops,
        size=packet.size,
        interface=packet.interface,
    )


def assert_callers_agree(stage, listings):
    """Check that the needs and the diagnosis drop the same share of each flow, and agree with the kernel."""
    of_needs, of_diagnosis = load_callers(stage, listings)
    for direction, all_packets in PACKETS.items():
        # A pasted ruleset does not show the broadcast address of the subnet.
        packets = [packet for packet in all_packets if str(packet.destination) != "10.0.0.255"]
        for packet, passed in zip(packets, stage.passed(direction, packets), strict=True):
            assert of_needs.decide(direction, packet).passes is passed, packet
            partial = {extent for extent, _ in of_needs.partial_drops(direction, packet)}
            drop = of_diagnosis.drop(flow_of(packet, direction))
            assert ({drop.extent} if drop else set()) == (partial if passed else {Extent.ALL}), packet


def rules(version):
    chains = st.sampled_from(("INPUT", "OUTPUT", "C", "D"))
    targets = st.sampled_from(("ACCEPT", "DROP", "DROP", "RETURN", "C", "D", "LOG", "REJECT"))
    filtered = st.builds(
        lambda chain, how, found, target: f"{how} {chain} {found} -j {target}",
        chains,
        st.sampled_from(("-A", "-A", "-I")),
        matches(version),
        targets,
    ).filter(_jumps_downward)
    early = st.builds(
        "-t {} -A PREROUTING {} -j {}".format,
        st.just("mangle"),
        matches(version),
        st.sampled_from(("DROP", "ACCEPT", "MARK --set-mark 7")),
    )
    raw = st.builds(
        "-t raw -A PREROUTING {} -j {}".format, matches(version), st.sampled_from(("NOTRACK", "DROP"))
    )
    policy = st.builds(
        "-P {} {}".format, st.sampled_from(("INPUT", "OUTPUT")), st.sampled_from(("DROP", "ACCEPT"))
    )
    return st.lists(st.one_of(filtered, filtered, filtered, early, raw, policy), min_size=1, max_size=6)


def _jumps_downward(rule):
    """No loops: built-in chains may jump to C and D, C to D only."""
    words = rule.split()
    chain, target = words[1], words[-1]
    return target not in ("C", "D") or chain in ("INPUT", "OUTPUT") or (chain, target) == ("C", "D")


@EXAMPLES
@given(four=rules(4), six=rules(6))
def test_evaluator_matches_generated_iptables_rules(stage, four, six):
    commands = tuple(
        command
        for tool, found in (("iptables", four), ("ip6tables", six))
        for line in ("-N C", "-N D", *found)
        for command in read_rules(tool, line)
    )
    assert differences(stage, commands) == []
    assert_callers_agree(stage, {"iptables/rules.v4": "iptables-save", "iptables/rules.v6": "ip6tables-save"})


def values(*words):
    """A comparison with one of some values or with a set of them."""
    one = st.sampled_from(words)
    several = st.lists(one, min_size=1, max_size=2, unique=True).map(lambda some: f"{{ {', '.join(some)} }}")
    return st.builds("{}{}".format, st.sampled_from(("", "!= ")), st.one_of(one, several))


OF_A_PROTOCOL = st.one_of(
    values("igmp", "udp", "icmpv6").map("meta l4proto {}".format),
    values("igmp", "udp").map("ip protocol {}".format),
    values("udp", "icmpv6", "0").map("ip6 nexthdr {}".format),
    values("ipv4", "ipv6").map("meta nfproto {}".format),
    values("224.0.0.0/24", "239.192.0.1", "10.0.0.1-10.0.0.2").map("ip daddr {}".format),
    values("10.0.0.0/24", "0.0.0.0").map("ip saddr {}".format),
    values("ff02::/16", "ff15::1:2", "fd00::2").map("ip6 daddr {}".format),
    values("membership-query", "membership-report-v2").map("igmp type {}".format),
    values("mld-listener-query", "mld2-listener-report").map("icmpv6 type {}".format),
    values("1", "32-64").map("ip ttl {}".format),
    values("1", "255").map("ip6 hoplimit {}".format),
    values("5405", "5404", "68-698").map("udp dport {}".format),
    values("5353", "40000").map("udp sport {}".format),
    st.sampled_from(("ip ttl < 64", "udp dport >= 5405", "ip daddr < 224.0.0.2")),
    st.just("ip daddr 239.192.0.0/16 udp dport 5404"),
    st.just("ip6 saddr fe80::/10 udp sport 5353"),
)
"""Of these a rule has one: nft refuses what contradicts itself."""
OF_ALL = st.one_of(
    values("multicast", "broadcast", "host").map("pkttype {}".format),
    values("multicast", "broadcast", "local", "unicast").map("fib daddr type {}".format),
    values("local", "unicast", "broadcast").map("fib saddr type {}".format),
    values("new", "untracked", "invalid").map("ct state {}".format),
    values("128", "48-100").map("meta length {}".format),
    values("7", "0").map("meta mark {}".format),
    st.just("meta length > 128"),
)
NFT_CONDITIONS = st.tuples(st.one_of(st.just(""), OF_A_PROTOCOL), st.lists(OF_ALL, max_size=2)).map(
    lambda found: " ".join((found[0], *found[1]))
)
NFT_VERDICTS = st.sampled_from(
    ("accept", "drop", "drop", "counter drop", "return", "jump d", "goto d", "mark set 7", "log", "reject")
)
NFT_MAPS = st.sampled_from(
    ("udp dport vmap { 5405 : drop, 5404 : accept }", "ip protocol vmap { igmp : drop, udp : jump d }")
)
NFT_RULES = st.lists(
    st.one_of(st.builds("{} {}".format, NFT_CONDITIONS, NFT_VERDICTS), NFT_MAPS), min_size=1, max_size=4
)


@EXAMPLES
@given(
    first=NFT_RULES,
    called=NFT_RULES,
    hook=st.sampled_from(("input", "output", "prerouting", "postrouting")),
    policy=st.sampled_from(("accept", "drop")),
)
def test_evaluator_matches_generated_nft_rules(stage, first, called, hook, policy):
    ends = [rule for rule in called if not any(word in rule for word in ("jump d", "goto d"))]
    if hook in ("prerouting", "postrouting"):
        first, ends = ([one for one in some if "reject" not in one] for some in (first, ends))
    chain = "chain d {\n" + "".join(f"  {rule}\n" for rule in ends) + " }"
    text = in_chain("\n  ".join(first), hook=hook, policy=policy, before=chain)
    assert differences(stage, read_rules("nft", text)) == []
    assert_callers_agree(stage, {"nftables.conf": "nft list ruleset"})
