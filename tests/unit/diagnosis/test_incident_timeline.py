"""The nodes' logs are merged into incidents, which are localised and explained.

The files in recorded_logs/ were written by corosync 3.1.7 in three network namespaces. The faults were
injected on n3, except that "switch" took down the bridge of link 1, and "pair" cut the path from n1 to n3.
"""

import re
from datetime import UTC, datetime, timedelta
from io import BytesIO
from pathlib import Path

import pytest

from _mcast_site.diagnosis.diagnose import diagnose
from _mcast_site.diagnosis.fact_index import FactIndex
from _mcast_site.diagnosis.incidents.types import Scope
from _mcast_site.diagnosis.review.summary import review
from _mcast_site.facts.host_multicast import HostAddress
from _mcast_site.facts.hosts import Interface
from _mcast_site.facts.traffic import ClusterLayout, ConfiguredNode, RunningDaemons
from _mcast_site.ingest.outputs.log_stream import read_log
from _mcast_site.ingest.outputs.read import read

RECORDED = Path(__file__).parent / "recorded_logs"
START = datetime(2025, 3, 3, 12, tzinfo=UTC)
NODES = ClusterLayout(
    nodes=tuple(
        ConfiguredNode(nodeid=str(number), name=f"n{number}", addresses=((0, f"10.0.0.{number}"),))
        for number in (1, 2, 3)
    )
)


class Case:
    def __init__(self, readings, *facts):
        known = [*facts, *(fact for reading in readings for fact in reading.facts)]
        causes = diagnose(known)
        self.timeline = FactIndex(known).timeline
        self.faults = [cause for cause in causes if cause.kind.fault]
        self.keys = [cause.key for cause in self.faults]
        self.notes = [cause.key for cause in causes if not cause.kind.fault]
        gaps = [gap for reading in readings for gap in reading.gaps]
        self.unexplained = review(known, causes, gaps).unexplained


def recorded(name, nodes=("n1", "n2", "n3"), edit=list):
    texts = {node: (RECORDED / name / f"{node}.txt").read_bytes() for node in nodes}
    last = max(text.splitlines()[-1][:15] for text in texts.values()).decode()
    end = datetime.strptime(f"2026 {last}", "%Y %b %d %H:%M:%S").replace(tzinfo=UTC) + timedelta(seconds=8)
    texts = {node: b"\n".join(edit(text.splitlines())) for node, text in texts.items()}
    return Case([read_log(BytesIO(text), node, host=node, collected_at=end) for node, text in texts.items()])


def journal(host, entries):
    return "".join(
        f"{(START + timedelta(seconds=second)).isoformat()} {host} "
        f"{'corosync[7]:   ' if message[0] == '[' else ''}{message}\n"
        for second, message in sorted(entries, key=lambda entry: entry[0])
    )


def collected(*facts, days=1, **logs):
    end = START + timedelta(days=days)
    readings = [
        read_log(BytesIO(journal(host, entries).encode()), host, host=host, collected_at=end)
        for host, entries in logs.items()
    ]
    return Case(readings, NODES, *facts)


def pasted(*messages):
    return Case([read(journal("n1", enumerate(messages)))])


def down(second, peer, link=0):
    return second, f"[KNET  ] link: host: {peer} link: {link} is down"


def up(second, peer, link=0):
    return second, f"[KNET  ] rx: host: {peer} link: {link} is up"


def formed(second, ring, change, members):
    entries = [(second, f"[TOTEM ] A new membership (1.{ring}) was formed. Members {change}")]
    if change.startswith("left"):
        entries.append((second, f"[TOTEM ] Failed to receive the leave message. failed{change[4:]}"))
    return [*entries, (second, f"[QUORUM] Members[{len(members.split())}]: {members}")]


def paused(second, duration_ms):
    return second, (
        f"[MAIN  ] Corosync main process was not scheduled (@1741003200000) for {duration_ms}.1000 ms "
        "(threshold is 2920.0000 ms). Consider token timeout increase."
    )


def mtu_reset(second, peer, link=0):
    return second, f"[KNET  ] link: Resetting MTU for link {link} because host {peer} joined"


def reformed(*seconds):
    entries = formed(0, 5, "joined: 2 3", "1 2 3")
    for number, second in enumerate(seconds):
        entries += formed(second, f"{9 + 4 * number:x}", "", "1 2 3")
    return entries


NO_QUORUM = "[QUORUM] This node is within the non-primary component and will NOT provide any services."
STARTED = "[TOTEM ] Initializing transport (Kronosnet)."
ISOLATED = [down(100, 1), down(100, 2), *formed(107, 9, "left: 1 2", "3"), (107, NO_QUORUM)]
HANG = "kernel: e1000e 0000:00:19.0 {}: Detected Hardware Unit Hang:"


@pytest.mark.parametrize(
    ("name", "scope", "nodes", "ongoing", "cause"),
    [
        ("isolate", Scope.NODE, {"n3"}, False, "link-down"),
        ("crash", Scope.CRASH, {"n3"}, True, "node-crashed"),
        ("pause", Scope.PAUSE, {"n3"}, False, "host-too-busy"),
        ("switch", Scope.LINK, {"n1", "n2", "n3"}, True, "link-down"),
        ("pair", Scope.PAIR, {"n1", "n3"}, True, "link-down"),
        ("key", Scope.NODE, {"n3"}, True, "crypto-mismatch"),
    ],
)
def test_real_faults_are_localised(name, scope, nodes, ongoing, cause):
    case = recorded(name)
    (incident,) = case.timeline.current
    assert (incident.scope, set(incident.nodes), incident.ongoing) == (scope, nodes, ongoing)
    assert (case.keys[0], case.unexplained) == (cause, ())


@pytest.mark.parametrize("nodes", [("n1", "n2", "n3"), ("n1",), ("n3",)])
def test_a_real_restart_is_planned_in_the_log_of_any_node(nodes):
    case = recorded("restart", nodes)
    assert (case.keys, case.unexplained) == ([], ())
    assert [(incident.planned, incident.ongoing) for incident in case.timeline.incidents] == [(True, False)]


def test_membership_and_quorum_are_followed_over_time():
    timeline = recorded("isolate").timeline
    states = [
        (len(state.members), state.quorate)
        for state in timeline.states
        if state.node == "n3" and state.members
    ]
    assert (states[-1], (1, False) in states[states.index((3, True)) :]) == ((3, True), True)
    assert "n3 left the cluster and lost quorum" in timeline.impact


def test_silent_peer_without_log_is_not_reported_as_crashed():
    assert recorded("crash", ("n1", "n2")).keys[0] == "link-down"


def test_a_skewed_clock_is_corrected_and_reported():
    def log(ahead_s):
        return [*formed(ahead_s, 5, "joined: 3", "1 2 3"), down(100 + ahead_s, 3)]

    timeline = collected(n1=log(0), n2=log(600), n3=formed(0, 5, "joined: 1 2", "1 2 3")).timeline
    assert len({outage.start_s for outage in timeline.outages}) == 1
    assert [entry.file for entry in timeline.assumptions] == ["n2"]


def test_the_same_lines_in_two_files_count_once():
    text = journal("n1", [down(0, 3), up(20, 3)])
    assert len(Case([read(text, "journal"), read(text, "syslog")]).timeline.outages) == 1


def test_only_the_latest_incident_is_diagnosed():
    old = [paused(0, 9000), down(0, 2), up(30, 2)]
    case = collected(n1=[*old, down(400_000, 3, link=1)], days=6)
    assert (case.keys, "other-incidents" in case.notes) == (["link-down"], True)
    assert case.faults[0].location == "n1 and n3, link 1"


def test_a_node_that_was_removed_from_the_node_list_is_not_awaited():
    (incident,) = collected(n1=[down(0, 9), *formed(7, 9, "left: 9", "1 2 3")]).timeline.incidents
    assert not incident.ongoing


def test_a_reboot_of_a_proxmox_node_is_planned():
    before = ["systemd-logind[3]: System is rebooting.", "[MAIN  ] Node was shut down by a signal"]
    before += [
        "pmxcfs[5]: [quorum] crit: quorum_dispatch failed: 2",
        "pmxcfs[5]: [status] notice: node lost quorum",
    ]
    after = ["kernel: Linux version 6.8.12", "pmxcfs[5]: [quorum] crit: quorum_initialize failed: 2", STARTED]
    own = [*enumerate(before), *enumerate(after, 200), up(205, 1), *formed(206, "d", "joined: 1 2", "1 2 3")]
    case = collected(n3=own, n1=[down(4, 3), up(205, 3)])
    assert (case.keys, case.unexplained) == ([], ())
    assert [incident.planned for incident in case.timeline.incidents] == [True]


def test_one_brief_outage_is_a_note_but_repeated_ones_are_a_fault():
    blips = [entry for second in (0, 9000, 18000) for entry in (down(second, 3, 1), up(second + 2, 3, 1))]
    once = collected(n1=[*blips[:2], (500, "[TOTEM ] Retransmit List: 4a")])
    assert (once.keys, once.unexplained, "other-incidents" in once.notes) == ([], (), True)
    assert collected(n1=blips).keys == ["link-flapping"]


def test_a_redundant_link_that_never_came_up_is_found():
    configured = [
        (0, f"[TOTEM ] Configured link number {link}: local addr: 10.{link}.0.1, port=5405")
        for link in (0, 1)
    ]
    case = collected(n1=[(0, STARTED), *configured, up(3, 2), up(3, 2, 1), up(3, 3)])
    assert [(outage.peer, outage.link) for outage in case.timeline.outages] == [("n3", 1)]


def stack():
    yield HostAddress(where="n3", interface="vmbr0", address="10.0.0.3/24")
    for name, master in (("vmbr0", ""), ("bond0", "vmbr0"), ("eno1", "bond0"), ("eno9", "")):
        yield Interface(where="n3", name=name, master=master, flags=("UP",))


@pytest.mark.parametrize(
    ("second", "interface", "is_cause"), [(98, "eno1", True), (98, "eno9", False), (9000, "eno1", False)]
)
def test_a_hang_counts_only_on_a_cluster_interface_during_the_incident(second, interface, is_cause):
    case = collected(*stack(), n3=[*ISOLATED, (second, HANG.format(interface))])
    assert ("adapter-hang" in case.keys) is is_cause
    assert case.keys[0] == ("adapter-hang" if is_cause else "link-down")


def test_noise_in_a_whole_log_is_not_reported_but_an_unknown_corosync_message_is():
    noise = [(5, HANG.format("eno1")), (6, "kernel: EXT4-fs error (device sda1)"), (7, "smartd[4]: failed")]
    case = collected(n1=[*noise, (8, "[TOTEM ] A message that a later version adds")], days=2)
    assert (case.keys, [gap.at.line for gap in case.unexplained]) == ([], [4])


def test_a_reset_after_losing_quorum_is_fencing_and_ranks_below_its_cause():
    boot = [(400, "kernel: Linux version 6.8.12"), (430, STARTED), up(433, 1), up(433, 2)]
    case = collected(n3=[*ISOLATED, *boot, *formed(434, "d", "joined: 1 2", "1 2 3")])
    assert case.keys[:2] == ["link-down", "self-fenced"]
    assert "node-crashed" not in case.keys


@pytest.mark.parametrize(
    ("cause", "messages"),
    [
        ("size-limit", ["[KNET  ] pmtud: PMTUD link change for host: 3 link: 0 from 8885 to 1397"]),
        ("crypto-mismatch", ["[TOTEM ] Received message has invalid digest... ignoring."]),
        ("address-rejected", ["[KNET  ] rx: Packet rejected from 10.1.0.9:5405"]),
        ("self-fenced", [NO_QUORUM, "watchdog-mux[6]: client watchdog expired - disable watchdog updates"]),
        ("corosync-config-invalid", ["[MAIN  ] parse error in config: No interfaces defined"]),
        ("node-crashed", ["systemd[1]: corosync.service: Main process exited, code=dumped, status=11/SEGV"]),
        ("conntrack-full", ["kernel: nf_conntrack: table full, dropping packet", down(0, 2)[1]]),
        ("vrrp-settings-differ", ["Keepalived_vrrp[4]: (VI_1) received an invalid passwd from 10.1.0.3!"]),
    ],
)
def test_explicit_log_messages_determine_cause(cause, messages):
    assert pasted(*messages).keys[0] == cause


@pytest.mark.parametrize(("failed_link", "certainty"), [(0, "possible"), (1, "probable")])
def test_failed_mtu_probes_are_not_decisive_on_a_link_that_also_went_down(failed_link, certainty):
    case = pasted(
        f"[KNET  ] link: host: 3 link: {failed_link} is down",
        "[KNET  ] pmtud: Invalid MTU detected for host: 3 link: 0 mtu: 5",
        "[KNET  ] pmtud: PMTUD link change for host: 3 link: 0 from 1446 to 1339",
    )
    assert [cause.certainty for cause in case.faults if cause.key == "size-limit"] == [certainty]


@pytest.mark.parametrize(("senders", "keys"), [((2, 3, 2, 3), ["vrrp-two-masters"]), ((2, 2, 3, 3), [])])
def test_two_masters_are_distinguished_from_a_failover(senders, keys):
    text = "".join(
        f"10:15:0{second}.100210 IP 10.1.0.{sender} > 224.0.0.18: VRRPv2, Advertisement, vrid 7\n"
        for second, sender in enumerate(senders)
    )
    assert Case([read(text)]).keys == keys


def test_a_node_that_requests_retransmissions_until_it_is_dropped_has_not_crashed():
    retransmits = [(second, "[TOTEM ] Retransmit List: 4a 4b") for second in range(80, 108)]
    case = collected(n1=[*retransmits, *formed(107, 9, "left: 3", "1 2")], n3=retransmits)
    assert case.keys
    assert "node-crashed" not in case.keys


def newest_first(lines):
    return lines[::-1]


def newest_file_first(lines):
    rotation = next(at for at in range(len(lines) // 2, 0, -1) if lines[at][:15] != lines[at - 1][:15])
    return lines[rotation:] + lines[:rotation]


def without_link_up(lines):
    reset = rb"link: Resetting MTU for link \2 because host \1 joined"
    return [re.sub(rb"rx: host: (\d) link: (\d) is up", reset, line) for line in lines]


@pytest.mark.parametrize("edit", [newest_first, newest_file_first, without_link_up])
@pytest.mark.parametrize("name", ["isolate", "crash", "pause", "switch", "pair", "key", "restart"])
def test_incidents_do_not_depend_on_line_order_or_on_the_link_up_message(name, edit):
    def outcome(case):
        incidents = [(item.summary, item.impact, item.ongoing) for item in case.timeline.incidents]
        return case.keys, incidents

    assert outcome(recorded(name, edit=edit)) == outcome(recorded(name))


def test_reversed_log_is_listed_as_an_assumption():
    def count(case):
        return sum("in reverse" in assumption.reason for assumption in case.timeline.assumptions)

    assert (count(recorded("isolate", edit=newest_first)), count(recorded("isolate"))) == (3, 0)


def test_unknown_month_is_listed_as_an_assumption_and_keeps_the_cause():
    case = recorded("isolate", edit=lambda lines: [b"ruj" + line[3:] for line in lines])
    assert case.keys == ["link-down"]
    assert sum("unknown format or language" in item.reason for item in case.timeline.assumptions) == 3


@pytest.mark.parametrize(("seconds", "keys"), [([100], []), ([100, 150, 200, 250], ["link-flapping"])])
def test_mtu_reset_ends_a_link_outage(seconds, keys):
    entries = [entry for second in seconds for entry in (down(second, 3), mtu_reset(second + 1, 3))]
    assert collected(n1=entries).keys == keys


def test_mtu_reset_of_another_link_or_of_the_node_itself_is_not_a_recovery():
    case = collected(n1=[down(100, 3), mtu_reset(101, 3, link=1), mtu_reset(101, 1)])
    assert [incident.ongoing for incident in case.timeline.current] == [True]


@pytest.mark.parametrize("interval_s", [3, 60, 3600])
def test_repeated_ring_formation_with_the_same_members_is_a_fault(interval_s):
    case = collected(n1=reformed(*(100 + interval_s * number for number in range(4))))
    assert (case.keys, case.faults[0].certainty, case.unexplained) == (["ring-unstable"], "probable", ())


def test_ring_formation_until_the_collection_is_ongoing():
    entries = reformed(*range(86370, 86400, 3))
    assert [incident.ongoing for incident in collected(n1=entries).timeline.current] == [True]
    assert [incident.ongoing for incident in collected(n1=entries, days=2).timeline.current] == [False]


@pytest.mark.parametrize(
    "seconds",
    [(100,), (100, 5000), (100, 100, 101), (2, 5, 8), (100, 90000, 180000)],
    ids=["once", "twice", "one burst", "after a join", "once a day"],
)
def test_occasional_ring_formation_is_not_a_fault(seconds):
    case = collected(n1=reformed(*seconds), days=3)
    assert (case.keys, case.unexplained) == ([], ())


@pytest.mark.parametrize(("pause_s", "is_trigger"), [(99, True), (130, False)])
def test_pause_after_a_ring_has_failed_to_receive_is_not_the_trigger(pause_s, is_trigger):
    entries = [paused(pause_s, 4500), (100, "[TOTEM ] FAILED TO RECEIVE"), *formed(135, 9, "left: 2 3", "1")]
    entries.sort(key=lambda entry: entry[0])
    (incident,) = collected(n1=[*reformed(), *entries]).timeline.incidents
    assert (incident.scope is Scope.PAUSE) == is_trigger


def test_ring_formation_after_each_pause_is_attributed_to_the_pauses():
    seconds = range(100, 200, 20)
    case = collected(n1=[*(paused(second, 4500) for second in seconds), *reformed(*seconds)])
    assert case.keys == ["host-too-busy"]


@pytest.mark.parametrize(("duration_ms", "is_suspension"), [(4500, False), (40000, True)])
def test_only_a_short_pause_gets_the_advice_to_raise_the_token_timeout(duration_ms, is_suspension):
    (cause,) = pasted(paused(0, duration_ms)[1]).faults
    assert ("suspended" in cause.title, "token timeout" not in cause.kind.remedy) == (is_suspension,) * 2


@pytest.mark.parametrize(("names", "key"), [(("corosync",), "corosync-suspended"), ((), "node-crashed")])
def test_process_list_distinguishes_a_suspended_daemon_from_one_that_exited(names, key):
    joined = formed(0, 5, "joined: 1 2 3", "1 2 3")
    lost = [*joined, down(100, 3), *formed(107, 9, "left: 3", "1 2")]
    case = collected(RunningDaemons(where="n3", names=names), n1=lost, n2=lost, n3=joined)
    assert {"corosync-suspended", "node-crashed"}.intersection(case.keys) == {key}


@pytest.mark.parametrize("has_new_ring", [False, True])
def test_token_loss_is_ongoing_until_a_new_ring_forms(has_new_ring):
    entries = [(3, "[TOTEM ] A processor failed, forming new configuration.")]
    entries += [(second, "[TOTEM ] Token has not been received in 7987 ms") for second in range(0, 70, 10)]
    if has_new_ring:
        entries.append((61, "[TOTEM ] A new membership (1.9) was formed. Members joined: 2 3"))
    (incident,) = collected(days=65 / 86400, n1=entries).timeline.incidents
    assert incident.ongoing is not has_new_ring


LOST_TOKEN = "[TOTEM ] A processor failed, forming new configuration."
NO_CONSENSUS = "[TOTEM ] The consensus timeout expired."
UNFORMED = "[MAIN  ] Totem is unable to form a cluster because of an operating system or network fault."
NEW_RING = "[TOTEM ] A new membership (1.2a) was formed. Members"
RETRANSMIT = "[TOTEM ] Retransmit List: 4f"


@pytest.mark.parametrize(
    ("entries", "is_ongoing", "has_ended"),
    [
        ([(0, LOST_TOKEN), (9, UNFORMED)], True, False),
        ([(0, LOST_TOKEN), (4, NO_CONSENSUS)], True, False),
        ([(0, LOST_TOKEN), (4, NEW_RING), (9, UNFORMED)], True, False),
        ([(0, LOST_TOKEN), (4, NO_CONSENSUS), (9, UNFORMED), (12, NEW_RING)], False, True),
        ([(0, RETRANSMIT), (3, LOST_TOKEN)], False, False),
        ([(0, RETRANSMIT), (3, LOST_TOKEN), (5, NEW_RING)], False, True),
        ([(0, RETRANSMIT)], False, False),
        ([down(0, 2), up(20, 2)], False, True),
    ],
)
def test_incident_has_ended_only_after_a_logged_recovery(entries, is_ongoing, has_ended):
    (incident,) = Case([read(journal("n1", entries))]).timeline.incidents
    assert (incident.ongoing, incident.has_ended) == (is_ongoing, has_ended)
