"""Triggers and causes from the logs, port states and counters of a switch."""

from datetime import datetime, timedelta
from functools import cache

import pytest

from _mcast_site.case.recommendation import port_steps
from _mcast_site.diagnosis.diagnose import diagnose
from _mcast_site.diagnosis.fact_index import FactIndex
from _mcast_site.diagnosis.incidents.switch_triggers import find_switch_triggers, log_offset, switch_views
from _mcast_site.diagnosis.review.summary import review
from _mcast_site.facts.disable_reasons import DISABLE_REASONS
from _mcast_site.ingest.outputs.read import read

ONSET = datetime(2025, 3, 11, 2, 14)
NODES = (1, 2, 3)
DAY_S = 86400
COROSYNC = (
    "totem {\n version: 2\n cluster_name: c\n transport: knet\n}\nnodelist {\n"
    + "".join(f" node {{\n  name: n{n}\n  nodeid: {n}\n  ring0_addr: 10.0.0.{n}\n }}\n" for n in NODES)
    + "}\n"
)


def configuration(*, portfast=True):
    edge = " spanning-tree portfast\n" if portfast else ""
    ports = [(n, f"n{n} eno2") for n in NODES] + [(9, "printer")]
    return "version 15.2\nhostname sw1\nvlan 40\n" + "".join(
        f"interface GigabitEthernet1/0/{n}\n description {label}\n switchport access vlan 40\n"
        f" switchport mode access\n{edge}!\n"
        for n, label in ports
    )


def state(node, *, members=NODES, has_carrier=True):
    flags = "BROADCAST,MULTICAST,UP,LOWER_UP" if has_carrier else "NO-CARRIER,BROADCAST,MULTICAST,UP"
    return (
        f"root@n{node}:~# corosync-quorumtool -s\nQuorum information\n------------------\n"
        f"Date:             Tue Mar 11 09:00:00 2025\nNodes:            {len(members)}\n"
        f"Node ID:          {node}\nQuorate:          {'Yes' if len(members) > 1 else 'No'}\n\n"
        f"Votequorum information\n----------------------\nExpected votes:   3\n"
        f"Total votes:      {len(members)}\nQuorum:           2\n\n"
        "Membership information\n----------------------\n    Nodeid      Votes Name\n"
        + "".join(f"         {n}          1 n{n}\n" for n in members)
        + f"root@n{node}:~# ip address\n"
        f"2: eno2: <{flags}> mtu 1500 qdisc mq state {'UP' if has_carrier else 'DOWN'} group default\n"
        f"    inet 10.0.0.{node}/24 scope global eno2\n"
    )


def journal(failed, *, outage_s, carrier_s=None, extra=()):
    """Return the logs of an incident in which the ``failed`` nodes were cut off from all others."""
    lines = list(extra)
    for node in NODES:
        if node in failed and carrier_s is not None:
            lines.append((0, node, "kernel: igb 0000:05:00.0 eno2: igb: eno2 NIC Link is Down"))
            lines.append(
                (carrier_s, node, "kernel: igb 0000:05:00.0 eno2: igb: eno2 NIC Link is Up 1000 Mbps")
            )
        for peer in NODES:
            if peer != node and {node, peer} & set(failed):
                lines.append((2, node, f"corosync[1]:   [KNET  ] link: host: {peer} link: 0 is down"))
                lines.append((outage_s, node, f"corosync[1]:   [KNET  ] rx: host: {peer} link: 0 is up"))
    return "".join(
        f"{ONSET + timedelta(seconds=time_s):%Y-%m-%dT%H:%M:%S}+0000 n{node} {text}\n"
        for time_s, node, text in sorted(lines)
    )


def switch_log(*entries, offset_s=0, mark=""):
    lines = [
        f"{mark}{ONSET + timedelta(seconds=at_s + offset_s):%b %d %H:%M:%S}: {text}" for at_s, text in entries
    ]
    return "\n".join(("sw1#show logging", *lines, ""))


def flap(down_s, up_s, port="GigabitEthernet1/0/2"):
    message = f"%LINK-3-UPDOWN: Interface {port}, changed state to"
    return (down_s, f"{message} down"), (up_s, f"{message} up")


def disabled(reason="psecure-violation"):
    return 0, f"%PM-4-ERR_DISABLE: {reason} error detected on Gi1/0/2, putting Gi1/0/2 in err-disable state"


def counters(port, *, errors=0, drops=0, packets=1_000_000):
    return (
        f"sw1#show interfaces\nGigabitEthernet1/0/{port} is up, line protocol is up (connected)\n"
        f"  Input queue: 0/75/0/0 (size/max/drops/flushes); Total output drops: {drops}\n"
        f"     {packets} packets input, 0 bytes\n     {errors} input errors, {errors} CRC\n"
        f"     {packets} packets output, 0 bytes\n"
    )


RESTART = (90, "%SYS-5-RESTART: System restarted --")
CONFIGURATION = configuration()
HEALTHY = tuple(map(state, NODES))
ISOLATED = (state(1, members=(1, 3)), state(2, members=(2,), has_carrier=False), state(3, members=(1, 3)))
STATUS = "sw1#show interfaces status\nGi1/0/{}   {}   err-disabled 40   auto   auto 10/100/1000BaseTX\n"


@cache
def parsed(text, source):
    return read(text, source)


def index(*texts, states=HEALTHY, switch=CONFIGURATION):
    inputs = enumerate((COROSYNC, switch, *states, *texts))
    return FactIndex(fact for number, text in inputs for fact in parsed(text, f"{number}.txt").facts)


def triggers(case):
    found = find_switch_triggers(case, case.timeline.current[-1])
    return [(trigger.kind.value, trigger.interface) for trigger in found]


def probable(case):
    return [cause.key for cause in diagnose(case) if cause.certainty == "probable"]


def keys(case):
    return {cause.key for cause in diagnose(case)}


PORT_FLAP = [("carrier-loss", "GigabitEthernet1/0/2")]


@pytest.mark.parametrize(
    ("offset_s", "mark"), [(0, ""), (-3600, ""), (19800, ""), (-247, ""), (5000, ""), (-10 * DAY_S, "*")]
)
def test_offset_is_estimated_from_carrier_changes_in_both_logs(offset_s, mark):
    log = switch_log(*flap(-7000, -6990), *flap(0, 50), offset_s=offset_s, mark=mark)
    case = index(journal([2], outage_s=53, carrier_s=50), log)
    (view,) = switch_views(case, case.timeline.current[0])
    assert [alignment.offset_s for alignment in view.alignments] == [offset_s]
    assert triggers(case) == PORT_FLAP
    assert log_offset(case, view.outages[0].failure.at.source) == offset_s
    assert view.outages[0].failure.at in {gap.at for gap in review(case, diagnose(case)).assumed}


@pytest.mark.parametrize(
    "log",
    [
        pytest.param(switch_log(*flap(0, 50), offset_s=-5000), id="same duration at another time"),
        pytest.param(switch_log(*flap(-3600, -3598)), id="other duration one hour earlier"),
        pytest.param(switch_log(*flap(0, 50, "GigabitEthernet1/0/9")), id="unused port"),
        pytest.param(switch_log(*flap(0, 50, "TenGigabitEthernet1/0/2")), id="port with the same number"),
        pytest.param(switch_log(*flap(0, 50, "GigabitEthernet1/0/1")), id="port of another node"),
        pytest.param(switch_log(RESTART), id="restart that would affect all nodes"),
    ],
)
def test_unrelated_events_are_not_triggers(log):
    assert triggers(index(journal([2], outage_s=53), log)) == []


def test_shown_clock_supports_any_offset():
    texts = (journal([2], outage_s=53), switch_log(*flap(0, 50), offset_s=-5000))
    assert triggers(index(*texts, "sw1#show clock\n07:38:00.000 UTC Tue Mar 11 2025")) == PORT_FLAP


def test_link_loss_of_fenced_node_is_not_shifted_to_the_onset():
    fencing = [(60, 2, "watchdog-mux[9]: client watchdog expired - disable watchdog updates")]
    assert triggers(index(journal([2], outage_s=130, extra=fencing), switch_log(*flap(70, 190)))) == []


def test_link_loss_of_node_that_was_reset_is_not_a_trigger():
    start = "corosync[1]:   [TOTEM ] Initializing transport (Kronosnet)."
    lines = journal([2], outage_s=53, extra=[(51, 2, start)]).splitlines(keepends=True)
    survivors = "".join(line for line in lines if " n2 " not in line or start in line)
    assert triggers(index(survivors, switch_log(*flap(0, 50)))) == []


@pytest.mark.parametrize(("offset_s", "mark"), [(0, ""), (7200, ""), (-10 * DAY_S, "*")])
def test_restart_has_the_period_of_the_carrier_losses(offset_s, mark):
    case = index(journal(NODES, outage_s=98, carrier_s=95), switch_log(RESTART, offset_s=offset_s, mark=mark))
    (trigger,) = find_switch_triggers(case, case.timeline.current[0])
    assert (trigger.kind.value, trigger.device, trigger.end_s - trigger.start_s) == (
        "switch-restart",
        "sw1",
        95,
    )
    cause = diagnose(case)[0]
    assert (cause.key, cause.certainty, cause.devices) == ("switch-outage", "probable", ("sw1",))
    assert "log" not in f"{cause.kind.remedy} {cause.kind.command}"


@pytest.mark.parametrize(
    ("carrier_s", "evidence"),
    [
        (95, switch_log(RESTART, offset_s=-20 * DAY_S)),
        (95, switch_log(RESTART, *flap(9 * DAY_S, 9 * DAY_S + 5), offset_s=-20 * DAY_S, mark="*")),
        (None, switch_log(RESTART, offset_s=-20 * DAY_S, mark="*")),
        (95, switch_log(RESTART, offset_s=-20 * DAY_S, mark="*") + "sw1#show version\nsw1 uptime is 3 weeks"),
    ],
)
def test_old_restart_is_not_a_trigger(carrier_s, evidence):
    assert triggers(index(journal(NODES, outage_s=98, carrier_s=carrier_s), evidence)) == []


def test_flap_that_ended_does_not_explain_a_failure_that_persists():
    logs = "".join(
        line for line in journal([2], outage_s=53).splitlines(keepends=True) if "is up" not in line
    )
    case = index(logs, switch_log(*flap(0, 2)), states=(state(1, members=(1, 3)), state(2, members=(2,))))
    assert "port-link-lost" in keys(case) - set(probable(case))


def test_uptime_shows_restart_without_log():
    case = index(journal(NODES, outage_s=98), "sw1#show version\nsw1 uptime is 6 hours, 46 minutes")
    assert triggers(case) == [("switch-restart", "")]


@pytest.mark.parametrize("switch", [configuration(), ""], ids=["configured", "described in the status"])
def test_disabled_port_explains_missing_carrier(switch):
    case = index(STATUS.format(2, "n2 eno2"), switch_log(disabled()), states=ISOLATED, switch=switch)
    cause = diagnose(case)[0]
    assert probable(case) == ["port-error-disabled"]
    assert (cause.sites[0].host, cause.sites[0].switch) == ("n2", "sw1")
    assert DISABLE_REASONS["port-security"].remedy in cause.kind.remedy
    (step,) = port_steps(cause, case)
    assert step.commands == (f"interface {cause.sites[0].port}", " shutdown", " no shutdown")


def test_port_that_recovered_needs_only_the_removal_of_the_reason():
    case = index(journal([2], outage_s=303, carrier_s=300), switch_log(disabled("bpduguard"), *flap(1, 300)))
    assert probable(case) == ["port-error-disabled"]
    assert DISABLE_REASONS["bpdu-guard"].remedy in diagnose(case)[0].kind.remedy
    assert "no shutdown" not in diagnose(case)[0].kind.remedy


@pytest.mark.parametrize(
    ("portfast", "outage_s", "blocks"),
    [(False, 35, True), (True, 35, False), (False, 6, False), (False, 200, False)],
)
def test_blocking_needs_a_port_without_portfast_and_a_matching_recovery(portfast, outage_s, blocks):
    case = index(journal([2], outage_s=outage_s, carrier_s=1), switch=configuration(portfast=portfast))
    assert (probable(case) == ["port-blocks-after-link-up"]) is blocks


@pytest.mark.parametrize("outage_s", [35, 65])
def test_blocking_can_last_for_the_forward_delay_of_any_possible_root(outage_s):
    core = "version 15.2\nhostname core\nvlan 40\nspanning-tree vlan 40 forward-time 30\n"
    core += "interface GigabitEthernet1/0/1\n switchport mode trunk\n"
    case = index(journal([2], outage_s=outage_s, carrier_s=1), core, switch=configuration(portfast=False))
    assert probable(case) == ["port-blocks-after-link-up"]


@pytest.mark.parametrize(
    ("outputs", "expected"),
    [
        ([counters(2, errors=90_000)], {"port-input-errors"}),
        ([counters(2, drops=90_000)], {"port-output-drops"}),
        ([counters(2, errors=300, drops=300)], set()),
        ([counters(9, errors=90_000), counters(1, errors=90_000)], set()),
        ([counters(2, errors=90_000), counters(2, errors=90_000, packets=1_100_000)], set()),
        ([counters(2, errors=90_000), switch_log(*flap(0, 50))], set()),
    ],
    ids=["errors", "drops", "small", "other ports", "not rising", "explained by a flap"],
)
def test_counters_count_only_if_they_can_explain_the_failure(outputs, expected):
    assert (
        keys(index(journal([2], outage_s=53), *outputs)) & {"port-input-errors", "port-output-drops"}
        == expected
    )


def test_history_and_unused_ports_leave_a_healthy_cluster_verified():
    log = switch_log(RESTART, disabled(), *flap(200, 300), (400, "%ENVMON-2-FAN_FAILED: Fan 2"))
    case = index(log, STATUS.format(9, "printer"), counters(2, errors=500, drops=90_000))
    causes = diagnose(case)
    assert not any(cause.kind.fault for cause in causes)
    assert review(case, causes).unexplained == ()


def test_problems_are_unexplained_if_the_state_of_the_cluster_is_unknown():
    case = FactIndex(read(STATUS.format(2, "x") + counters(3, errors=90_000) + switch_log(RESTART)).facts)
    assert len(review(case, diagnose(case)).unexplained) == 3
