"""Causes are stored in a fixed wording, which is independent of the wording shown to users."""

import json

import pytest

from _mcast.analysis.observations.causes import format_cause, in_brackets, parse_cause
from _mcast.analysis.observations.model import Mode
from _mcast.analysis.observations.record import Recorder, read
from _mcast.net.protocols.causes import NO_CAUSE, UNEXPLAINED, CauseKind, TableChangeCause

HOST, ROUTER6 = "10.77.0.3", "fe80::9"
FORMAT_1 = {
    "report from 10.77.0.3": TableChangeCause(kind=CauseKind.REPORT, address=HOST),
    "leave from 10.77.0.3, fast leave": TableChangeCause(kind=CauseKind.FAST_LEAVE, address=HOST),
    "left: no member answered after the leave": TableChangeCause(kind=CauseKind.LEAVE_UNANSWERED),
    "left: no member answered for a source": TableChangeCause(kind=CauseKind.SOURCE_UNANSWERED),
    "aged out: no report for the membership interval": TableChangeCause(kind=CauseKind.MEMBER_AGED),
    "aged out: no report of a source for the membership interval": TableChangeCause(
        kind=CauseKind.SOURCE_AGED
    ),
    "aged out: no report for the membership interval, and its group was the next to be looked at": (
        TableChangeCause(kind=CauseKind.MEMBER_AGED_IN_TURN)
    ),
    "its last member has left, and its turn to be forgotten has not come": TableChangeCause(
        kind=CauseKind.LAST_MEMBER_LEFT
    ),
    "sources are kept no longer": TableChangeCause(kind=CauseKind.SOURCES_NOT_KEPT),
    "query from fe80::9": TableChangeCause(kind=CauseKind.QUERY, address=ROUTER6),
    "PIM hello from fe80::9": TableChangeCause(kind=CauseKind.PIM_HELLO, address=ROUTER6),
    "PIM hello from fe80::9: goodbye": TableChangeCause(kind=CauseKind.PIM_GOODBYE, address=ROUTER6),
    "more groups than are told apart at a port: it gets all of them": TableChangeCause(
        kind=CauseKind.CROWDED
    ),
    "no more groups than are told apart at a port": TableChangeCause(kind=CauseKind.CROWDED_NO_LONGER),
    "aged out: no query for the router port interval": TableChangeCause(kind=CauseKind.ROUTER_PORT_AGED),
    "aged out: no PIM hello for the hold time": TableChangeCause(kind=CauseKind.PIM_NEIGHBOUR_AGED),
    "no query from 10.77.0.3 for the other querier present interval": TableChangeCause(
        kind=CauseKind.QUERIER_SILENT, address=HOST
    ),
    "no query for the other querier present interval": TableChangeCause(kind=CauseKind.QUERIERS_SILENT),
    "querier started": TableChangeCause(kind=CauseKind.QUERIER_STARTED),
    "querier stopped": TableChangeCause(kind=CauseKind.QUERIER_STOPPED),
    "querier configured": TableChangeCause(kind=CauseKind.QUERIER_CONFIGURED),
    "switch started": TableChangeCause(kind=CauseKind.SWITCH_STARTED),
    "switch restarted": TableChangeCause(kind=CauseKind.SWITCH_RESTARTED),
    "flushed after a spanning tree topology change": TableChangeCause(kind=CauseKind.TOPOLOGY_FLUSH),
    "snooping switched on": TableChangeCause(kind=CauseKind.SNOOPING_SWITCHED_ON),
    "snooping switched off": TableChangeCause(kind=CauseKind.SNOOPING_SWITCHED_OFF),
    "more groups than the table holds: snooping is off": TableChangeCause(kind=CauseKind.TABLE_OVERFLOWED),
    "per-VLAN snooping changed": TableChangeCause(kind=CauseKind.VLAN_SNOOPING_CHANGED),
    "query from 10.77.255.1 via VLAN 10": TableChangeCause(
        kind=CauseKind.QUERY, address="10.77.255.1", vlan=10
    ),
    "configured": TableChangeCause(kind=CauseKind.CONFIGURED),
    "port p2 down": TableChangeCause(kind=CauseKind.PORT_DOWN, port="p2"),
    "port ge-0/0/1 up": TableChangeCause(kind=CauseKind.PORT_UP, port="ge-0/0/1"),
    "snooping is off": TableChangeCause(kind=CauseKind.SNOOPING_OFF),
    "topology change: everything floods, general queries to come: 2": TableChangeCause(
        kind=CauseKind.TOPOLOGY_CHANGED, queries=2
    ),
    "querier 10.77.0.3 is known": TableChangeCause(kind=CauseKind.QUERIER_KNOWN, address=HOST),
    "no querier is known: everything floods": TableChangeCause(kind=CauseKind.NO_QUERIER_KNOWN),
    "hosts have the max response time of the first query to answer": TableChangeCause(
        kind=CauseKind.FIRST_QUERY
    ),
    "there is a router port": TableChangeCause(kind=CauseKind.ROUTER_PORT_KNOWN),
    "no router port is known: unregistered groups flood": TableChangeCause(
        kind=CauseKind.NO_ROUTER_PORT_KNOWN
    ),
    "told by the kernel's bridge": TableChangeCause(kind=CauseKind.READ_FROM_LINUX_BRIDGE),
    "told by Open vSwitch": TableChangeCause(kind=CauseKind.READ_FROM_OPEN_VSWITCH),
    "": NO_CAUSE,
}
"""The sentences in run folders of format 1. Do not change them when the displayed wording changes."""

RELEASED = {
    "aged out: no query for the router port interval": CauseKind.ROUTER_PORT_AGED,
    "aged out: no report for the membership interval": CauseKind.MEMBER_AGED,
    "configured": CauseKind.CONFIGURED,
    "left: no member answered after the leave": CauseKind.LEAVE_UNANSWERED,
    "no router port is known: unregistered groups flood": CauseKind.NO_ROUTER_PORT_KNOWN,
    "port p1 down": CauseKind.PORT_DOWN,
    "port p2 down": CauseKind.PORT_DOWN,
    "port p3 down": CauseKind.PORT_DOWN,
    "querier started": CauseKind.QUERIER_STARTED,
    "query from 10.77.0.3": CauseKind.QUERY,
    "query from 10.77.254.1": CauseKind.QUERY,
    "query from 10.77.255.1": CauseKind.QUERY,
    "query from 10.77.255.2": CauseKind.QUERY,
    "report from 0.0.0.0": CauseKind.REPORT,
    "report from 10.77.0.1": CauseKind.REPORT,
    "report from 10.77.0.2": CauseKind.REPORT,
    "report from 10.77.0.3": CauseKind.REPORT,
    "report from 10.77.0.4": CauseKind.REPORT,
    "report from 10.77.0.5": CauseKind.REPORT,
    "report from 10.77.0.6": CauseKind.REPORT,
    "report from 10.77.0.7": CauseKind.REPORT,
    "report from 10.77.0.8": CauseKind.REPORT,
    "report from fe80::ff:fe00:1": CauseKind.REPORT,
    "report from fe80::ff:fe00:2": CauseKind.REPORT,
    "report from fe80::ff:fe00:3": CauseKind.REPORT,
    "report from fe80::ff:fe00:4": CauseKind.REPORT,
    "snooping is off": CauseKind.SNOOPING_OFF,
    "switch started": CauseKind.SWITCH_STARTED,
    "there is a router port": CauseKind.ROUTER_PORT_KNOWN,
    "told by the kernel's bridge": CauseKind.READ_FROM_LINUX_BRIDGE,
}
"""Every distinct cause in a sample of run folders written by releases 0.1.0 and 0.2.0."""


@pytest.mark.parametrize(("text", "kind"), RELEASED.items())
def test_causes_in_released_run_folders_are_parsed(tmp_path, text, kind):
    line = {"t": "table", "at_s": 1.0, "switch": "sw1", "table": "member", "present": True, "cause": text}
    (tmp_path / "run.jsonl").write_text(f"{json.dumps(line)}\n", encoding="ascii")

    (record,) = read(tmp_path)

    assert record.cause.kind is kind


@pytest.mark.parametrize(("text", "cause"), FORMAT_1.items())
def test_causes_are_written_in_the_wording_of_format_1(tmp_path, text, cause):
    file = tmp_path / "run.jsonl"
    with Recorder(file) as recorder:
        recorder.write(Mode(at_s=0.0, switch="sw1", snooping=True, unregistered="flood", cause=cause))

    assert json.loads(file.read_text(encoding="ascii"))["cause"] == text


def test_a_stored_cause_is_displayed_in_the_current_wording():
    cause = parse_cause("more groups than the table holds: snooping is off")
    displayed = "the group table overflowed, which disabled snooping"

    assert format_cause(cause) == displayed
    assert in_brackets(cause) == f" ({displayed})"


@pytest.mark.parametrize(("text", "cause"), FORMAT_1.items())
def test_format_1_sentences_are_parsed(text, cause):
    assert parse_cause(text) == cause


@pytest.mark.parametrize("cause", FORMAT_1.values(), ids=lambda cause: cause.kind.name)
def test_cause_round_trips_through_text(cause):
    assert parse_cause(format_cause(cause)) == cause


def test_format_1_samples_cover_every_cause_kind():
    assert {cause.kind for cause in FORMAT_1.values()} == set(CauseKind)


def test_native_switch_cause_has_no_text():
    down = TableChangeCause(kind=CauseKind.PORT_DOWN, port="p2")
    assert in_brackets(down) == " (port p2 down)"
    for silent in (NO_CAUSE, *(TableChangeCause(kind=kind) for kind in UNEXPLAINED)):
        assert in_brackets(silent) == ""


@pytest.mark.parametrize("text", ["report from nobody", "port p2 melted", "aged out", "left"])
def test_unknown_cause_text_is_preserved(text):
    assert parse_cause(text) == TableChangeCause(kind=CauseKind.UNKNOWN, text=text)
    assert format_cause(parse_cause(text)) == text
