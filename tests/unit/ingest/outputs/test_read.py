"""Several pastes in one text, who they are of, and texts that nobody has written."""

import random
from pathlib import Path

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st

from _mcast.net.protocols.probes.cast import AnswerCast
from _mcast_site.diagnosis.conclusion import conclusion
from _mcast_site.diagnosis.diagnose import diagnose
from _mcast_site.facts.host_filters import Filtered, HostFilter
from _mcast_site.facts.patterns import ProbeFigures
from _mcast_site.facts.probes import NothingHeard, PeerSilent
from _mcast_site.facts.snooping import Family, NoQuerier, QuerierSeen, Snooping
from _mcast_site.ingest.outputs.base.output_format import build_prefilter, parse_duration_s
from _mcast_site.ingest.outputs.base.text import Prompt, parse_heading, parse_prompt
from _mcast_site.ingest.outputs.read import FORMATS, read, resolve_omping_hosts

SAMPLES = sorted(
    path for path in (Path(__file__).parent / "samples").iterdir() if path.suffix in {".txt", ".json"}
)
TEXTS = [path.read_text(encoding="utf-8") for path in SAMPLES]


def sample(name):
    return next(path.read_text(encoding="utf-8") for path in SAMPLES if path.name == name)


def figures(text):
    facts = read(text).facts
    return [fact for fact in facts if isinstance(fact, ProbeFigures) and fact.cast is AnswerCast.MULTICAST]


def test_default_corosync_conf_header_comment_is_ignored():
    shipped = "# Please read the corosync.conf.5 manual page\ntotem {\n  version: 2\n  transport: udpu\n}\n"
    assert read(shipped).unknown == ()


def test_outputs_of_three_hosts_identify_node_without_reception():
    """Only the first has a heading; of the others the names that they do not print tell who they are."""
    reading = read(sample("omping-three-hosts.txt"))
    assert [section.host for section in reading.sections] == ["node1", "node2", "node3"]
    assert reading.unknown == ()
    cause = diagnose(reading.facts)[0]
    assert cause.key == "node-deaf"
    assert cause.supports[0].text.startswith("node3 lost multicast from node1 and node2")


def test_outputs_in_separate_files_identify_node_without_reception():
    text = sample("omping-three-hosts.txt").removeprefix("=== node1 ===\n")
    cuts = [
        text.index("\nnode1 : waiting"),
        text.index("\nnode1 : waiting", text.index("\nnode1 : waiting") + 1),
    ]
    files = [text[: cuts[0]], text[cuts[0] : cuts[1]], text[cuts[1] :]]
    alone = [read(file, f"{number}.txt") for number, file in enumerate(files)]
    assert [section.host for reading in alone for section in reading.sections] == ["", "", ""]
    readings = resolve_omping_hosts(alone)
    assert [reading.sections[0].host for reading in readings] == ["node1", "node2", "node3"]
    cause = diagnose([fact for reading in readings for fact in reading.facts])[0]
    assert cause.key == "node-deaf"


def test_command_line_provides_interval_group_and_host():
    text = """root@hv-4:~# omping -c 10000 -i 0.001 -F -q -m 239.192.1.1 10.0.0.1 10.0.0.2
10.0.0.1 :   unicast, xmt/rcv/%loss = 10000/10000/0%, min/avg/max/std-dev = 0.034/0.061/0.093/0.030
10.0.0.1 : multicast, xmt/rcv/%loss = 10000/9990/0%, min/avg/max/std-dev = 0.047/0.074/0.105/0.029
"""
    (one,) = figures(text)
    assert (one.where, one.interval_s, one.group) == ("10.0.0.2", 0.001, "239.192.1.1")
    assert one.duration_s == pytest.approx(10)


def test_interval_is_unknown_for_large_count_without_command_line():
    text = "n1 : multicast, xmt/rcv/%loss = 10000/9990/0%, min/avg/max/std-dev = 0.047/0.074/0.105/0.029\n"
    (one,) = figures(text)
    assert one.interval_s is None
    (short,) = figures(text.replace("10000/9990", "600/600"))
    assert short.interval_s == 1.0


def test_reply_lines_show_when_multicast_stopped():
    (one,) = figures(sample("omping-that-dies.txt"))
    assert (one.where, one.first, one.last, one.gaps, one.size) == ("n1", 1, 262, (), 69)


def test_truncated_output_is_parsed():
    text = sample("omping-that-dies.txt")
    (one,) = figures(text[: text.index("n2 : given amount")])
    assert (one.sent, one.received, one.last) == (300, 262, 262)
    (cut,) = figures(sample("asmping-dies.txt").partition("\n---")[0])
    assert (cut.sent, cut.received, cut.last, cut.where) == (9, 5, 5, "10.77.0.2")


def running(first, last, dies=None):
    """Some lines of an omping that was not ended."""
    for number in range(first, last + 1):
        yield f"n2 :   unicast, seq={number}, size=69 bytes, dist=0, time=0.211ms"
        if dies is None or number <= dies:
            yield f"n2 : multicast, seq={number}, size=69 bytes, dist=0, time=0.232ms"


def test_a_paste_may_begin_in_the_middle_of_a_run():
    (one,) = figures("\n".join(running(71, 90)))
    assert (one.sent, one.received, one.skipped, one.loss) == (20, 20, 70, 0)
    assert one.duration_s == 90
    (lost,) = figures("\n".join(running(200, 290, dies=262)))
    assert (lost.sent, lost.received, lost.last) == (91, 63, 262)
    assert diagnose(read("\n".join(running(200, 290, dies=262))).facts)[0].key == "snooping-without-querier"


def test_unicast_only_replies_indicate_loss_only_in_long_excerpt():
    few = read("\n".join(running(300, 304, dies=0)))
    assert [cause.key for cause in diagnose(few.facts)] == ["middle-of-a-run"]
    (many,) = figures("\n".join(running(300, 330, dies=0)))
    assert (many.sent, many.received) == (31, 0)


def test_tail_of_running_asmping_output_is_parsed():
    line = "{0} from 10.1.0.1, seq={1} dist=0 time=0.148 ms"
    text = "\n".join(
        "  " * (cast == "unicast") + line.format(cast, number)
        for number in range(15, 40)
        for cast in ("unicast", "multicast")
    )
    (one,) = figures(text)
    assert (one.sent, one.received, one.skipped) == (25, 25, 14)


def test_paste_may_begin_and_end_between_paired_replies():
    lines = list(running(71, 90))[1:-1]
    both = [one for one in read("\n".join(lines)).facts if isinstance(one, ProbeFigures)]
    assert [(one.sent, one.received) for one in both] == [(19, 19), (19, 19)]


@pytest.mark.parametrize(
    "last",
    [
        "\n".join(conclusion(figures(sample("omping-that-dies.txt")))),
        "\n".join(conclusion((), (PeerSilent(peer="n2"),))),
        "unicast 0 %, multicast 100 % lost from n2 since 262 s: looks like snooping without a querier",
        "n2 answered nothing at all: looks like a node answers nobody, neither by unicast nor by multicast",
        "n2 did not answer at all. Probable cause: a node does not answer at all",
    ],
    ids=["today", "today without answers", "of 0.1.0", "of 0.1.0 without answers", "earlier wording"],
)
def test_omping_conclusion_is_recognised(last):
    text = f"{sample('omping-that-dies.txt')}\n{last}"
    assert read(text).unknown == ()
    length = len(text.splitlines())
    twice = read(f"{text}\n{text}\n")
    lines = [(one.first, one.last) for one in twice.sections]
    assert lines == [(2, length), (length + 2, 2 * length)], "each begins behind its prompt"


def test_asmping_without_server_yields_silent_peer():
    facts = read(sample("asmping-no-server.txt")).facts
    silent = next(fact for fact in facts if isinstance(fact, PeerSilent))
    assert (silent.peer, silent.where, silent.refused) == ("10.77.0.1", "10.77.0.2", True)


def test_mcfirst_without_packets_is_parsed():
    (fact,) = read(sample("mcfirst-nothing.txt")).facts
    assert isinstance(fact, NothingHeard)
    assert fact.group == "239.192.3.20"


def test_bridge_timers_are_parsed_as_centiseconds():
    facts = read(sample("ip-link-bridge.txt")).facts
    igmp = next(fact for fact in facts if isinstance(fact, Snooping) and fact.family is Family.IGMP)
    assert (igmp.membership_s, igmp.query_interval_s, igmp.response_s) == (260.0, 125.0, 10.0)
    assert (igmp.linux, igmp.querier, igmp.table_limit, igmp.zero_source) == (True, False, 4096, False)
    as_json = read(sample("ip-link-bridge.json")).facts
    assert [type(fact) for fact in as_json] == [type(fact) for fact in facts]
    assert next(fact for fact in as_json if isinstance(fact, Snooping)).membership_s == 260.0


def test_line_wrapped_ip_link_output_is_parsed():
    text = sample("ip-link-bridge.txt")
    words, lines, line = text.split(), [], ""
    for word in words:
        line = f"{line} {word}".strip()
        if len(line) > 60:
            lines, line = [*lines, line], ""
    first, *rest = [*lines, line]
    broken = "\n".join([first, *(f"  {one}" for one in rest)])
    facts = read(broken).facts
    assert next(fact for fact in facts if isinstance(fact, Snooping)).membership_s == 260.0


def test_empty_querier_table_indicates_no_querier():
    (fact,) = read(sample("cisco-ios-no-querier.txt")).facts
    assert isinstance(fact, NoQuerier)
    assert (fact.where, fact.family) == ("SW1", Family.IGMP)


def test_remote_and_local_queriers_are_distinguished():
    seen = [fact for fact in read(sample("cisco-ios.txt")).facts if isinstance(fact, QuerierSeen)]
    assert [(one.address, one.vlan, one.port, one.own) for one in seen] == [
        ("192.0.2.254", "10", "Gi0/1", False),
        ("192.0.2.1", "30", "Switch", True),
    ]


def test_procurve_vlan_config_output_yields_no_querier_fact():
    """ "show ip igmp 8 config" of ProCurve begins as "show ip igmp" does."""
    text = "Switch# show ip igmp 8 config\n\n VLAN ID : 8\n VLAN NAME    : NSX\n IGMP Enabled [No] : Yes\n"
    assert not read(text).facts


def host_filters(text):
    return [fact for fact in read(text).facts if isinstance(fact, HostFilter)]


def test_firewall_accepting_all_multicast_yields_no_drop():
    text = sample("iptables-save.txt")
    (drop,) = host_filters(text)
    assert drop.drops is Filtered.IGMP
    wiki = text.replace("--dst-type MULTICAST -p udp -j", "--dst-type MULTICAST -j")
    assert not host_filters(wiki)
    assert diagnose(read(wiki).facts) == ()
    assert read(wiki).sections


def test_unsupported_firewall_rule_makes_drop_uncertain():
    text = sample("iptables-save.txt").replace("-A INPUT -i lo", '-A INPUT -m u32 --u32 "0=1"')
    (fact,) = host_filters(text)
    assert [one.drops for one in fact.origins] == [None]
    assert diagnose(read(text).facts) == ()


@pytest.mark.parametrize(
    ("line", "host", "command"),
    [
        ("root@n1:~# omping n1 n2", "n1", "omping n1 n2"),
        ("[root@n1 ~]# omping n1 n2", "n1", "omping n1 n2"),
        ("user@ex1> show igmp-snooping vlans", "ex1", "show igmp-snooping vlans"),
        ("sw-1#show ip igmp snooping querier", "sw-1", "show ip igmp snooping querier"),
        ("switch(config-vlan-8)# show ip igmp", "switch", "show ip igmp"),
        ("<HPE-1> display igmp-snooping", "HPE-1", "display igmp-snooping"),
        ("[admin@MikroTik] /interface bridge mdb print", "MikroTik", "/interface bridge mdb print"),
        ("[admin@MikroTik] > /interface bridge mdb print", "MikroTik", "/interface bridge mdb print"),
        ("$ omping -c 3 n1 n2", "", "omping -c 3 n1 n2"),
        ("SW1#", "SW1", ""),
    ],
)
def test_prompts_are_parsed(line, host, command):
    assert parse_prompt(line) == Prompt(host=host, command=command)


@pytest.mark.parametrize(
    "line",
    [
        "n2 : waiting for response msg",
        "Vlan 10:",
        "  unicast from 10.77.0.1, seq=1 dist=0 time=0.148 ms",
        "239.192.3.20           2       1       Trk4",
        "",
        "$ 12 in all",
    ],
)
def test_non_prompt_lines_return_none(line):
    assert parse_prompt(line) is None


@pytest.mark.parametrize(
    ("line", "host"),
    [("n1:", "n1"), ("=== node-1 ===", "node-1"), ("# on n1", "n1"), ("Hello all,", ""), ("", "")],
)
def test_host_headings_are_parsed(line, host):
    assert parse_heading(line) == host


@pytest.mark.parametrize(
    ("text", "seconds"),
    [
        ("1h 23m 55s", 5035),
        ("0m 2s", 2),
        ("2min 5sec", 125),
        ("00:02:05", 125),
        ("125", 125),
        ("", None),
        ("never", None),
        ("5 apples", None),
    ],
)
def test_durations_are_parsed(text, seconds):
    assert parse_duration_s(text) == seconds


def test_prefilter_matches_first_line_of_every_format():
    may_begin = build_prefilter(FORMATS)
    for line in {line for text in TEXTS for line in text.splitlines()}:
        assert may_begin(line) or not any(shape.begins.search(line) for shape in FORMATS), line


@pytest.mark.slow
@given(st.text())
def test_arbitrary_text_is_parsed_without_error(text):
    reading = read(text)
    assert all(line.number >= 1 for line in reading.unknown)


LINES = st.sampled_from([line for text in TEXTS for line in text.splitlines()])


@pytest.mark.slow
@settings(max_examples=150)
@given(st.lists(LINES | st.text(max_size=30), max_size=40))
def test_arbitrary_mix_of_known_lines_is_parsed_and_diagnosed(lines):
    reading = read("\n".join(lines))
    numbers = {line.number for line in reading.unknown}
    assert not numbers & {fact.at.line for fact in reading.facts}
    diagnose(reading.facts)


@pytest.mark.slow
@pytest.mark.parametrize("seed", range(20))
@pytest.mark.sweep(4)
def test_damaged_samples_are_read(seed):
    chance = random.Random(seed)
    for text in TEXTS:
        cut = chance.randrange(len(text))
        damaged = list(text[:cut])
        for _ in range(20):
            if damaged:
                damaged[chance.randrange(len(damaged))] = chance.choice("0 \t:/(){}[]\"'-.\x1b9é")
        read("".join(damaged))


FIREWALL_WORDS = """
-A INPUT -P -N -p igmp -j DROP ACCEPT -m multiport --dports 5405 " ' ! -s 10.0.0.0/8 -d 999.1.1.1 *filter
COMMIT :INPUT DROP [0:0] table inet x { chain y type filter hook input priority 0; policy drop; } ip daddr
udp dport th elements = 224.0.0.0/4 set jump goto return limit rate -i -o --dport 99999 -1 state new
"""
RULES = st.sampled_from(FIREWALL_WORDS.split())


@pytest.mark.slow
@settings(max_examples=150)
@given(
    st.sampled_from(["*filter\n", "-A INPUT ", "table inet x {\n", "# Generated by iptables-save\n"]),
    st.lists(st.lists(RULES, max_size=12).map(" ".join), max_size=8),
)
def test_arbitrary_firewall_rules_are_parsed_without_error(start, lines):
    assert read(start + "\n".join(lines)).sections is not None


@pytest.mark.slow
def test_deep_and_long_texts_are_read():
    assert read("[" * 100_000).facts == ()
    assert read("[\n" * 10_000).facts == ()
    assert read("- " * 100_000).facts == ()
    assert read("9" * 100_000 + ": x").facts == ()


SUMMARY = """{0} :   unicast, xmt/rcv/%loss = 600/600/0%, min/avg/max/std-dev = 0.090/0.180/0.400/0.040
{0} : multicast, xmt/rcv/%loss = 600/{1}/{2}%, min/avg/max/std-dev = 0.090/0.180/0.400/0.040
"""


@pytest.mark.parametrize("between", ["\n", "and on the other one:\n"])
def test_separated_summaries_are_assigned_to_two_nodes(between):
    text = SUMMARY.format("10.1.1.2", 600, 0) + between + SUMMARY.format("10.1.1.1", 0, 100)
    assert [(one.where, one.peer) for one in figures(text)] == [
        ("10.1.1.1", "10.1.1.2"),
        ("10.1.1.2", "10.1.1.1"),
    ]


def test_summary_with_gaps_is_assigned_to_one_node():
    both = SUMMARY.format("b", 600, 0) + SUMMARY.format("c", 600, 0)
    (section,) = read(both.replace("\n", "\n\n")).sections
    assert len(section.facts) == 4
    command = "root@a:~# omping -q a b c\n"
    parts = read(command + SUMMARY.format("b", 600, 0) + "\n" + SUMMARY.format("c", 600, 0))
    assert {one.where for one in parts.facts} == {"a"}


def test_bare_hostname_prompt_is_recognised_by_its_command():
    assert parse_prompt("alpha$ omping a b") == Prompt(host="alpha", command="omping a b")
    assert parse_prompt("costs$ 12") is None


@pytest.mark.parametrize("word", ["Output:", "true", "Thanks", "Hi", "Firewall:"])
def test_ordinary_words_are_not_parsed_as_host_headings(word):
    assert parse_heading(word) == ""
    (one,) = figures(f"{word}\n{SUMMARY.format('n2', 600, 0)}")
    assert one.where == ""


@pytest.mark.parametrize(("wanted", "known"), [("igmp", True), ("host 239.192.3.20", False)])
def test_single_group_capture_does_not_indicate_missing_querier(wanted, known):
    report = "IP 10.0.0.3 > 239.192.3.20: igmp v2 report 239.192.3.20"
    text = f"root@n3:~# tcpdump -ni eth0 {wanted}\n09:00:01.123456 {report}\n09:04:01.123456 {report}\n"
    assert any(isinstance(fact, NoQuerier) for fact in read(text).facts) is known


def received(text):
    """Who got how much of whom."""
    return {(one.where, one.peer): one.received for one in figures(text)}


MESH = {("a", "b"): 600, ("a", "c"): 600, ("b", "a"): 600, ("b", "c"): 600, ("c", "a"): 0, ("c", "b"): 0}


@pytest.mark.parametrize("gap", ["", "\n"])
@pytest.mark.parametrize("nodes", ["abc", "ac"])
def test_consecutive_summaries_of_three_nodes_are_separated(gap, nodes):
    wanted = {pair: came for pair, came in MESH.items() if pair[0] in nodes}
    outputs = [
        "".join(SUMMARY.format(peer, came, 0) for (of, peer), came in wanted.items() if of == node)
        for node in nodes
    ]
    assert received(gap.join(outputs)) == wanted
    assert diagnose(read(gap.join(outputs)).facts)[0].key == "node-deaf"


def test_repeated_summaries_are_assigned_to_same_node():
    once = "".join(SUMMARY.format(peer, 600, 0) for peer in "abc")
    assert [len(section.facts) for section in read(once + once).sections] == [6, 6]


@pytest.mark.parametrize("between", ["\n", "=== n2 ===\n"])
def test_replies_from_two_running_nodes_are_separated(between):
    lost = "\n".join(running(1, 12, dies=0)).replace("n2", "n1")
    text = "=== n1 ===\n" + "\n".join(running(1, 12)) + "\n" + between + lost
    assert received(text) == {("n1", "n2"): 12, ("n2", "n1"): 0}


@pytest.mark.parametrize("before", ["{}: ", "{}.txt:", "/tmp/run-1/{}.log:"])
def test_host_prefix_assigns_each_line_to_its_host(before):
    lines = [
        before.format(node) + line
        for (node, peer), came in MESH.items()
        for line in SUMMARY.format(peer, came, 0).splitlines()
    ]
    assert received("\n".join(sorted(lines, key=lambda line: line[-90:]))) == MESH


def test_interface_down_message_indicates_loopback_binding():
    line = "Feb 01 09:00:00 n1 corosync[12]:   [TOTEM ] The network interface is down."
    assert diagnose(read(line).facts)[0].key == "on-loopback"
