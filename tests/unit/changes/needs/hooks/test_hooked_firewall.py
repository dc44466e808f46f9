"""The firewall of a host after its hooks have run, and the hooks that make it drop a packet."""

from ipaddress import ip_address

import pytest

from _mcast.net.protocols.firewall.packet import TCP, UDP, Direction, Packet
from _mcast.plan.types.devices import FirewallCommand
from _mcast_site.changes.needs.hooks.firewalls import HookedFirewall, HostFlow
from _mcast_site.model.host_files import HostFile, startup_commands
from support.tables import row


def incoming(protocol: int, port: int) -> HostFlow:
    packet = Packet(
        protocol=protocol,
        source=ip_address("10.0.10.11"),
        destination=ip_address("10.0.10.13"),
        source_port=49152,
        destination_port=port,
        interface="eno1",
    )
    return HostFlow(Direction.IN, packet)


COROSYNC, SSH = incoming(UDP, 5405), incoming(TCP, 22)


def hooked(start: list[str], hooks: list[str]) -> HookedFirewall:
    """Return the firewall after some calls of iptables and some hooks. The first hook is on line 1."""
    commands = [FirewallCommand(tool="iptables", arguments=tuple(line.split())) for line in start]
    text = "".join(f"post-up {hook}\n" for hook in hooks)
    file = HostFile(path="/etc/network/interfaces", name="interfaces", text=text)
    return HookedFirewall(commands, startup_commands([file]))


def cited_lines(firewall: HookedFirewall) -> list[int]:
    return [hook.line.number for hook, _ in firewall.dropping_hooks({COROSYNC: "link 0"})]


def conditional(command: str) -> str:
    return f"test -e /run/maintenance && {command}"


DROP, INSERTED_DROP = "iptables -A INPUT -p udp -j DROP", "iptables -I INPUT -p udp -j DROP"
ACCEPT, DROP_TELNET = "iptables -I INPUT -p udp -j ACCEPT", "iptables -A INPUT -p tcp --dport 23 -j DROP"
DELETE_DROP, DELETE_ACCEPT = "iptables -D INPUT -p udp -j DROP", "iptables -D INPUT -p udp -j ACCEPT"
FLUSH = "iptables -F INPUT"
ONLY_UDP = ["-P INPUT DROP", "-A INPUT -p udp -j ACCEPT"]
NFT_CHAIN = [
    "nft add table inet filter",
    "nft 'add chain inet filter input { type filter hook input priority 0; }'",
]
NFT_DROP = "add rule inet filter input udp dport 5405 drop"


@pytest.mark.parametrize(
    ("start", "hooks", "lines"),
    [
        row("no rules", [], [], []),
        row("the hook drops other packets", [], [DROP_TELNET], []),
        row("the hook drops the packet", [], [DROP_TELNET, DROP, DROP_TELNET], [2]),
        row("a second rule adds nothing", [], [DROP, INSERTED_DROP], [1]),
        row("the start accepts the packet before an appended rule", ONLY_UDP, [DROP], []),
        row("an inserted rule precedes those of the start", ONLY_UDP, [INSERTED_DROP], [1]),
        row("a later hook accepts the packet", [], [DROP, ACCEPT], []),
        row("a third hook drops it again", [], [DROP, ACCEPT, INSERTED_DROP], [3]),
        row("a later hook deletes the rule", [], [DROP, DELETE_DROP], []),
        row("a later hook flushes the chain", [], [DROP, FLUSH], []),
        row("a hook changes the policy", [], ["iptables -P INPUT DROP"], [1]),
        row("a hook deletes the exception", ONLY_UDP, [DELETE_ACCEPT], [1]),
        row("a hook flushes the exception", ONLY_UDP, [FLUSH], [1]),
        row("another table drops what the first one accepts", ONLY_UDP, [*NFT_CHAIN, f"nft {NFT_DROP}"], [3]),
        row("nft prints the handle of its rule", [], [*NFT_CHAIN, f"nft --echo --handle {NFT_DROP}"], [3]),
        row("an earlier chain accepts the packet", ["-t raw -A PREROUTING -p udp -j ACCEPT"], [DROP], [1]),
        row("a rule for IPv6", [], ["ip6tables -A INPUT -p udp -j DROP"], []),
        row("a hook that is not a firewall command", [], ["ip link set eno1 promisc on", DROP], [2]),
        row(
            "an unknown file is not assumed to be empty", [], [DROP, "iptables-restore -w < /etc/rules"], [1]
        ),
    ],
)
def test_hook_that_finally_drops_the_packet_is_cited(start, hooks, lines):
    firewall = hooked(start, hooks)
    assert (cited_lines(firewall), firewall.passes(COROSYNC)) == (lines, not lines)


@pytest.mark.parametrize(
    ("start", "hooks", "lines"),
    [
        row("a rule that drops", [], [conditional(DROP)], [1]),
        row("a rule that drops other packets", [], [conditional(DROP_TELNET)], []),
        row("a rule that accepts", [], [DROP, conditional(ACCEPT)], [1]),
        row("a rule that returns", [], [DROP, conditional("iptables -I INPUT -j RETURN")], [1]),
        row("the deletion of a rule that drops", [], [DROP, conditional(DELETE_DROP)], [1]),
        row("the deletion of a rule that accepts", ONLY_UDP, [conditional(DELETE_ACCEPT)], [1]),
        row("the flush of a rule that drops", [], [DROP, conditional(FLUSH)], [1]),
        row("the flush of all tables", [], [DROP, conditional("nft flush ruleset")], [1]),
        row("the flush of a rule that accepts", ONLY_UDP, [conditional(FLUSH)], [1]),
        row("the flush of an unrelated rule", [], [DROP_TELNET, conditional(FLUSH)], []),
        row("a flush beside another conditional hook", [], [conditional(DROP), conditional(FLUSH)], [1]),
        row("a flush after a certain flush", [], [DROP, FLUSH, conditional(FLUSH)], []),
    ],
)
def test_conditional_hook_may_close_the_firewall_but_cannot_open_it(start, hooks, lines):
    firewall = hooked(start, hooks)
    assert (cited_lines(firewall), firewall.passes(COROSYNC)) == (lines, not lines)


@pytest.mark.parametrize(
    ("start", "hooks", "lines"),
    [
        row("iptables", [], ["iptables -A INPUT -s $BANNED -j DROP"], [1]),
        row("nft", [], [*NFT_CHAIN, "nft add rule inet filter input ip saddr $BANNED drop"], [3]),
        row("the rule is for another direction", [], ["iptables -A OUTPUT -d $BANNED -j DROP"], []),
        row("the rule only logs", [], ["iptables -A INPUT -s $BANNED -j LOG"], []),
    ],
)
def test_dropping_rule_with_a_variable_may_match_any_packet(start, hooks, lines):
    firewall = hooked(start, hooks)
    assert (cited_lines(firewall), firewall.passes(COROSYNC)) == (lines, not lines)


DROPS_BANNED = ["-A INPUT -m set --match-set banned src -j DROP"]
ACCEPTS_NODES = ["-P INPUT DROP", "-A INPUT -m set --match-set nodes src -j ACCEPT"]
UNKNOWN_MATCH = "iptables -A INPUT -m set --match-set banned src -j DROP"


@pytest.mark.parametrize(
    ("start", "hooks", "lines"),
    [
        row("only the start may drop the packet", DROPS_BANNED, [DROP_TELNET], []),
        row("an appended rule drops whatever the start leaves", DROPS_BANNED, [DROP_TELNET, DROP], [2]),
        row("an appended rule follows the exception of the start", ACCEPTS_NODES, [DROP], []),
        row("an inserted rule precedes that exception", ACCEPTS_NODES, [DROP, INSERTED_DROP], [2]),
        row("an inserted rule may match too", ACCEPTS_NODES, [DROP, UNKNOWN_MATCH.replace("-A", "-I")], [2]),
        row("an inserted rule drops other packets", ACCEPTS_NODES, [DROP_TELNET.replace("-A", "-I")], []),
        row("only the hook is undecided", [], [UNKNOWN_MATCH], [1]),
        row("the start certainly drops the packet", ["-P INPUT DROP"], [DROP_TELNET], []),
    ],
)
def test_packet_with_an_undecided_result_does_not_pass(start, hooks, lines):
    firewall = hooked(start, hooks)
    assert (cited_lines(firewall), firewall.passes(COROSYNC)) == (lines, False)


def test_packet_does_not_pass_rules_that_are_too_many_to_evaluate():
    start = [f"-N level{level}" for level in range(4)]
    start += ["-A INPUT -j level0"] * 30
    for level in range(3):
        start += [f"-A level{level} -j level{level + 1}"] * 30
    start += ["-A level3 -p udp -j RETURN"] * 100
    assert not hooked(start, []).passes(COROSYNC)


UNKNOWN_CHAIN = "iptables -A other -p udp -j DROP"


@pytest.mark.parametrize(
    ("hooks", "lines"),
    [
        row("a rule that drops", [DROP_TELNET, UNKNOWN_CHAIN], [2]),
        row("a rule that accepts", [DROP_TELNET, "iptables -A other -p udp -j ACCEPT"], []),
        row("two rules that drop", [UNKNOWN_CHAIN, DROP_TELNET, f"nft {NFT_DROP}"], [1, 3]),
    ],
)
def test_rule_in_an_unknown_chain_is_cited_if_it_drops(hooks, lines):
    assert cited_lines(hooked([], hooks)) == lines


def test_each_packet_has_its_own_hook_and_need():
    firewall = hooked([], [DROP, "iptables -A INPUT -p tcp --dport 22 -j REJECT"])
    flows = {incoming(TCP, 8006): "the API", SSH: "SSH", COROSYNC: "link 0"}
    found = [(hook.line.number, need) for hook, need in firewall.dropping_hooks(flows)]
    assert found == [(2, "SSH"), (1, "link 0")]


@pytest.mark.parametrize(
    ("chain", "is_bridged", "passes"),
    [
        row("a bridged packet crosses FORWARD", "FORWARD", True, False),
        row("a bridged packet bypasses INPUT", "INPUT", True, True),
        row("a local packet bypasses FORWARD", "FORWARD", False, True),
    ],
)
def test_bridged_packet_crosses_other_chains(chain, is_bridged, passes):
    firewall = hooked([], [f"iptables -A {chain} -j DROP"])
    assert firewall.passes(COROSYNC._replace(is_bridged=is_bridged)) is passes


@pytest.mark.parametrize(
    ("hook", "lines"),
    [
        ("iptables -A INPUT -p udp -j $ACTION", [1]),
        ("iptables -P INPUT $POLICY", [1]),
        ("iptables -D INPUT -p udp -j $ACTION", []),
    ],
)
def test_target_in_a_variable_may_drop_packets(hook, lines):
    assert cited_lines(hooked([], [hook])) == lines
