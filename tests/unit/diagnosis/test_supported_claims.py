"""A diagnosis separates risks and triggers from causes, and requests only what the input lacks."""

from dataclasses import replace

import pytest

from _mcast_site.diagnosis import risks
from _mcast_site.diagnosis.advice import with_fitting_remedy, with_missing_commands
from _mcast_site.diagnosis.cause_types import Cause, Provided
from _mcast_site.diagnosis.causes import CAUSES_BY_KEY
from _mcast_site.diagnosis.diagnose import diagnose
from _mcast_site.diagnosis.fact_index import FactIndex
from _mcast_site.facts import hosts as h
from _mcast_site.facts.cluster import ClusterLink
from _mcast_site.facts.logs import NodeLog
from _mcast_site.facts.snooping import Family, Snooping
from _mcast_site.facts.traffic import RunningDaemons
from _mcast_site.health.observation import observe
from multicast_harness import diagnose_case

NODES = ("n1", "n2")


def config(totem="", quorum=""):
    nodes = "".join(f"node {{\nname: n{n}\nnodeid: {n}\nring0_addr: 10.0.0.{n}\n}}\n" for n in (1, 2))
    return (
        f"totem {{\nversion: 2\ncluster_name: pair\n{totem}\n}}\nnodelist {{\n{nodes}}}\n"
        f"quorum {{\nprovider: corosync_votequorum\n{quorum}\n}}\n"
    )


def log(host, *messages):
    return "".join(f"2025-03-03T12:00:00+0000 {host} corosync[7]:   {message}\n" for message in messages)


def status(members, date):
    return (
        "root@n1:~# corosync-quorumtool -s\nQuorum information\n------------------\n"
        f"Date:             {date} 2025\nNodes:            {members}\n"
        f"Quorate:          {'Yes' if members > 1 else 'No'}\n\nVotequorum information\n"
        f"----------------------\nExpected votes:   2\nTotal votes:      {members}\n"
    )


@pytest.fixture
def read(tmp_path):
    def run(configuration, **outputs):
        (tmp_path / "corosync.conf").write_text(configuration)
        for name, text in outputs.items():
            (tmp_path / f"{name}.txt").write_text(text)
        return diagnose_case(tmp_path, within_s=0, lab=False).reading

    return run


@pytest.mark.parametrize(
    ("date", "daemon", "is_whole", "certainty"),
    [
        ("Wed Mar  5 12:00:00", "corosync", True, "note"),
        ("Mon Mar  3 12:30:00", "pmxcfs", True, "note"),
        ("Mon Mar  3 12:02:00", "pmxcfs", True, "probable"),
        ("Mon Mar  3 12:30:00", "corosync", True, "probable"),
        ("Wed Mar  5 12:00:00", "pmxcfs", False, "probable"),
    ],
    ids=["two days", "busy ring", "before the expiry", "idle ring", "log excerpt"],
)
def test_querier_fault_is_a_risk_only_after_the_cluster_has_outlived_it(
    read, date, daemon, is_whole, certainty
):
    joined = log(
        "n1", "[TOTEM ] A new membership (1.9) was formed. Members joined: 2", "[QUORUM] Members[2]: 1 2"
    )
    facts = [
        Snooping(where="n1", family=Family.IGMP, on=True, querier=True, zero_source=True, linux=True),
        RunningDaemons(where="n1", names=(daemon,)),
    ]
    for fact in read(config("transport: udp"), journal=joined, state=status(2, date)).material.facts:
        is_log = isinstance(fact, NodeLog)
        facts.append(replace(fact, is_whole=is_whole) if is_log else fact)
    (cause,) = (cause for cause in diagnose(facts) if cause.key == "querier-zero-source")
    assert (cause.certainty, cause.is_risk) == (certainty, certainty == "note")
    assert cause.may_be_new == cause.is_risk  # The input does not date the settings of a bridge.


def switch(header):
    ports = "".join(
        f"interface GigabitEthernet1/0/{n}\n description n{n}\n switchport access vlan 40\n!\n"
        for n in (1, 2)
    )
    return f"{header}\nversion 15.2\nhostname cedar\nip igmp snooping\nvlan 40\n{ports}end\n"


CHANGED = "! Last configuration change at {} 2025 by admin"
CLOCK = "cedar#show clock\n12:00:30.000 UTC Wed Mar 5 2025\n"
NO_QUERIER = "cedar#show ip igmp snooping querier\nVlan      IP Address               IGMP Version   Port\n"


@pytest.mark.parametrize(
    ("transport", "header", "output", "exit_code"),
    [
        ("udp", "!", "", 7),
        ("udp", CHANGED.format("11:58:00 UTC Wed Mar 5"), CLOCK, 7),
        ("udp", CHANGED.format("10:00:00 UTC Wed Mar 5"), "", 7),
        ("udp", CHANGED.format("10:00:00 UTC Wed Mar 5"), CLOCK, 0),
        ("udp", CHANGED.format("10:00:00 PST Mon Feb 3"), "", 0),
        (
            "udp",
            CHANGED.format("10:00:00 UTC Mon Feb 3"),
            "cedar#show clock\n10:02:00 UTC Mon Feb 3 2025\n",
            7,
        ),
        ("udp", CHANGED.format("10:00:00 UTC Mon Feb 3"), NO_QUERIER, 7),
        ("udp", "! Last configuration change at 00:10:05 UTC Mon Mar 1 1993", "", 7),
        ("udpu", "!", "", 0),
    ],
    ids=[
        "no date",
        "minutes",
        "hours without a clock",
        "hours",
        "weeks",
        "slow clock",
        "querier elsewhere",
        "unset clock",
        "unicast",
    ],
)
def test_missing_querier_passes_only_if_it_is_known_to_be_old(
    read, monkeypatch, transport, header, output, exit_code
):
    monkeypatch.setattr(risks, "_undisturbed_period_s", lambda _: 2 * 86400.0)
    joined = log(
        "n1", "[TOTEM ] A new membership (1.9) was formed. Members joined: 2", "[QUORUM] Members[2]: 1 2"
    )
    outputs = {"journal": joined, "state": status(2, "Wed Mar  5 12:00:00"), "cedar": switch(header)}
    if output:
        outputs["cedar-state"] = output
    reading = read(config(f"transport: {transport}"), **outputs)
    assert reading.exit_code == exit_code
    assert any(cause.is_risk for cause in reading.causes) == (transport == "udp")
    assert any(cause.may_be_new for cause in reading.causes) == (exit_code == 7)


@pytest.mark.parametrize(
    ("quorum", "is_deliberate", "key"),
    [
        ("", True, "no-tie-breaker"),
        ("two_node: 1", True, "corosync-stopped"),
        ("", False, "corosync-stopped"),
    ],
)
def test_deliberate_stop_is_only_the_trigger_if_a_tie_breaker_is_missing(read, quorum, is_deliberate, key):
    alone = log(
        "n1",
        "[TOTEM ] A new membership (1.40) was formed. Members left: 2",
        *["[TOTEM ] Failed to receive the leave message. failed: 2"] * (not is_deliberate),
        "[QUORUM] This node is within the non-primary component and will NOT provide any services.",
        "[QUORUM] Members[1]: 1",
    )
    outputs = {
        "n1": alone,
        "n1_state": status(1, "Mon Mar  3 12:30:00"),
        "n2_state": "root@n2:~# corosync-quorumtool -s\nCannot initialize CMAP service\n",
    }
    if is_deliberate:
        outputs["n2"] = log("n2", "[MAIN  ] Node was shut down by a signal")
    assert [cause.key for cause in read(config(quorum=quorum), **outputs).assessment.faults] == [key]


def cause_of(key):
    return Cause(kind=CAUSES_BY_KEY[key], score=3, supports=(), against=())


@pytest.mark.parametrize("hosts", [NODES, NODES[:1]])
def test_advice_requests_an_output_only_if_some_node_lacks_it(read, hosts):
    facts = list(read(config()).material.facts)
    for host in hosts:
        facts += (RunningDaemons(where=host, names=()), ClusterLink(where=host, link="0"))
    case, cause = FactIndex(facts), cause_of("link-down")
    is_complete = hosts == NODES
    command = with_missing_commands(cause, case).kind.command
    assert command == ("ip -br link" if is_complete else cause.kind.command)
    fitting = dict(cause.kind.remedy_if_provided)[Provided.ARCHIVES] if is_complete else cause.kind.remedy
    assert with_fitting_remedy(cause, case).kind.remedy == fitting


@pytest.mark.parametrize("links", ["0", "01"])
def test_second_link_is_recommended_only_to_a_cluster_with_one(links):
    case, cause = FactIndex(ClusterLink(where="n1", link=link) for link in links), cause_of("self-fenced")
    assert (with_fitting_remedy(cause, case) == cause) is (links == "0")


@pytest.mark.parametrize("is_connected", [False, True])
def test_quorum_server_is_missing_only_if_no_node_is_connected(is_connected):
    devices = [
        h.QuorumDevice(where="n1", is_connected=False),
        h.QuorumDevice(where="n2", is_connected=is_connected),
    ]
    assert observe(FactIndex(devices)).lacks_server is not is_connected


@pytest.mark.parametrize(("limited", "is_reported"), [(1, True), (3, False)])
def test_storm_control_matters_only_on_the_ports_of_a_working_cluster(read, limited, is_reported):
    switch = "version 15.2\nhostname sw1\n!\nno ip igmp snooping\n!\nvlan 20\n!\nvlan 30\n!\n"
    for number, (device, vlan) in enumerate([("n1 eth0", 20), ("n2 eth0", 20), ("camera", 30)], 1):
        switch += f"interface GigabitEthernet1/0/{number}\n description {device}\n"
        switch += f" switchport access vlan {vlan}\n switchport mode access\n"
        switch += " storm-control multicast level 0.50\n" * (number == limited) + "!\n"
    reading = read(config("transport: udp"), sw1=f"{switch}end\n", state=status(2, "Mon Mar  3 12:30:00"))
    assert bool(reading.unexplained or reading.faults) is is_reported
