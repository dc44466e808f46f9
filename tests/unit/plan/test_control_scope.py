"""A control covers only the senders, receivers and times that the fix checks (docs/results.md)."""

import math

import pytest

from _mcast.plan.build import build
from _mcast.plan.control_scope import receiver_periods
from _mcast.plan.controls import InapplicableControlError
from support.tables import row
from tests.unit.plan.control_plans import CLUSTER, NEW_NODE, PING, control_of, load_pair

DELIVERS = "{deliver: feed, result: all, from: 10s, until: 90s}"
ANCHOR = "{switch: sw1, at: 1s, querier: none}"
"""An expectation that applies to every fault, so that a control exists even without the one under test."""
ALWAYS = (0, math.inf)


def feed(keys: str) -> str:
    return f"traffic: {{feed: {{{keys}}}}}"


def steps(*texts: str) -> str:
    return f"timeline: [{', '.join(texts)}]"


def joins(host: str, at_s: int, stream: str = "feed") -> str:
    return f"{{at: {at_s}s, join: {{node: {host}, stream: {stream}}}}}"


def leaves(host: str, at_s: int, stream: str = "feed") -> str:
    return f"{{at: {at_s}s, leave: {{node: {host}, stream: {stream}}}}}"


def limited(expect: str, fault: str, fix: str):
    """Return the parts of one expectation in a control, and whether the control omits a check."""
    control = control_of(f"{ANCHOR}, {expect}", fault, fix)
    return control.plan.expectations[1:], bool(control.omitted)


@pytest.mark.parametrize(
    ("expect", "fault", "fix", "expected", "omits"),
    [
        row("same hosts", DELIVERS, "", "", [("n1", None, 10, 90)], False),
        row(
            "the fix drops a receiver", DELIVERS, "", feed("receivers: n2"), [("n1", ("n2",), 10, 90)], False
        ),
        row("the fix adds a receiver", DELIVERS, feed("receivers: n2"), "", [("n1", None, 10, 90)], True),
        row("the fix drops a sender", DELIVERS, feed("senders: [n1, n2]"), "", [("n1", None, 10, 90)], False),
        row(
            "the fix adds a sender",
            DELIVERS,
            "",
            f"{NEW_NODE}, {feed('senders: [n1, n4]')}",
            [("n1", None, 10, 90)],
            True,
        ),
        row("no common sender", DELIVERS, feed("senders: n2"), "", [], True),
        row("no common receiver", DELIVERS, feed("receivers: n2"), feed("receivers: n3"), [], True),
        row(
            "a host does not receive its own datagrams",
            DELIVERS,
            feed("receivers: [n1, n2]"),
            feed("receivers: [n1, n3]"),
            [],
            True,
        ),
        row(
            "a receiver leaves in the fix",
            DELIVERS,
            "",
            steps(leaves("n3", 50)),
            [("n1", ("n2",), 10, 90), ("n1", ("n3",), 10, 50)],
            False,
        ),
        row(
            "a receiver joins late in the fix",
            DELIVERS,
            "",
            f"{feed('receivers: n2')}, {steps(joins('n3', 40))}",
            [("n1", ("n2",), 10, 90), ("n1", ("n3",), 40, 90)],
            False,
        ),
        row(
            "a receiver leaves before the window",
            DELIVERS,
            "",
            steps(leaves("n3", 5)),
            [("n1", ("n2",), 10, 90)],
            False,
        ),
        row(
            "the only common receiver leaves before the window",
            DELIVERS,
            feed("receivers: n3"),
            f"{feed('receivers: n3')}, {steps(leaves('n3', 5))}",
            [],
            True,
        ),
        row(
            "a receiver leaves in both variants",
            DELIVERS,
            steps(leaves("n3", 50)),
            steps(leaves("n3", 50)),
            [("n1", None, 10, 90)],
            False,
        ),
        row(
            "load is also measured after a leave",
            "{load: members, stream: feed, at_most: 50%, from: 10s, until: 90s}",
            "",
            steps(leaves("n3", 50)),
            [("n1", None, 10, 90)],
            False,
        ),
        row(
            "the stream of the fix starts after the step",
            "{deliver: feed, result: all, after: 10s, until: 90s}",
            "",
            feed("start: 30s"),
            [("n1", None, 30, 90)],
            False,
        ),
    ],
)
def test_scope_of_expectation_about_datagrams(expect, fault, fix, expected, omits):
    parts, has_omission = limited(expect, fault, fix)
    subjects = [part.subject for part in parts]
    assert [(*item.senders, item.only, item.from_s, item.until_s) for item in subjects] == expected
    assert has_omission is omits


JOINS_TWICE = steps(joins("n3", 20), leaves("n3", 30), joins("n3", 40), leaves("n3", 50))
OTHER_STREAM = "traffic: {other: {group: 239.1.1.2, senders: n1, receivers: n3}}"


@pytest.mark.parametrize(
    ("audience", "fix", "expected"),
    [
        row("named hosts", "n3", steps(leaves("n3", 50)), {"n3": ALWAYS}),
        row("members", "members", "", {"n2": ALWAYS, "n3": ALWAYS}),
        row("until the leave", "members", steps(leaves("n3", 50)), {"n2": ALWAYS, "n3": (0, 50)}),
        row(
            "again after a join",
            "members",
            steps(leaves("n3", 50), joins("n3", 60)),
            {"n2": ALWAYS, "n3": ALWAYS},
        ),
        row(
            "from the first join to the last leave",
            "members",
            f"{feed('receivers: n2')}, {JOINS_TWICE}",
            {"n2": ALWAYS, "n3": (20, 50)},
        ),
        row(
            "a leave of another stream does not count",
            "members",
            f"{OTHER_STREAM}, {steps(leaves('n3', 50, 'other'))}",
            {"n2": ALWAYS, "n3": ALWAYS},
        ),
        row(
            "a link failure is not a leave",
            "members",
            steps("{at: 50s, link_down: n3}"),
            {"n2": ALWAYS, "n3": ALWAYS},
        ),
        row(
            "every router",
            "router-ports",
            "network: {routers: {r1: {on: sw1}, r2: {on: sw1}}}",
            {"r1": ALWAYS, "r2": ALWAYS},
        ),
        row(
            "a join of another stream does not count",
            "members",
            f"{OTHER_STREAM}, {steps(joins('n1', 50, 'other'))}",
            {"n2": ALWAYS, "n3": ALWAYS},
        ),
    ],
)
def test_period_of_each_receiver(audience, fix, expected):
    _, fixed = load_pair(f"{{load: {audience}, stream: feed, at_most: 50%}}", "", fix)
    plan = build(fixed)
    assert receiver_periods(plan.expectations[0].subject, plan) == expected


def test_periods_span_all_streams_of_a_subject():
    other = "traffic: {other: {group: 239.1.1.2, senders: n1, receivers: n1}, feed: {receivers: n2}}"
    timeline = steps(joins("n3", 20), joins("n3", 30, "other"), leaves("n3", 40), leaves("n3", 50, "other"))
    plan = build(load_pair("{load: members, at_most: 50%}", "", f"{other}, {timeline}")[1])
    assert receiver_periods(plan.expectations[0].subject, plan) == {
        "n1": ALWAYS,
        "n2": ALWAYS,
        "n3": (20, 50),
    }


def test_non_members_exclude_the_permanent_receivers():
    plan = build(load_pair("{load: non-members, stream: feed, at_most: 0%}", "", NEW_NODE)[1])
    periods = receiver_periods(plan.expectations[0].subject, plan)
    assert periods["n4"] == ALWAYS
    assert periods.keys().isdisjoint({"n2", "n3"})


def ping(hosts: str) -> str:
    return f"traffic: {{ping: {{omping: [{hosts}], count: 20}}}}"


def discovery(hosts: str) -> str:
    return f"traffic: {{peers: {{discovery: [{hosts}], group: 239.1.2.3, port: 54327}}}}"


def peers_of(expectation) -> tuple[str, ...]:
    return tuple(sorted(getattr(expectation, "peers", getattr(expectation, "others", ()))))


REPORTS, FOUND = "{reports: ping, loss: {at_most: 0%}}", "{found: peers}"
ALL, TWO = ("n1", "n2", "n3"), ("n1", "n2")


@pytest.mark.parametrize(
    ("expect", "fault", "fix", "expected", "omits"),
    [
        row("same hosts", REPORTS, PING, PING, [(ALL, ALL)], False),
        row("the fix drops a host", REPORTS, PING, ping("n1, n2"), [(TWO, TWO)], False),
        row("the fix adds a host", REPORTS, ping("n1, n2"), PING, [(TWO, TWO)], True),
        row("one common host has no peer", REPORTS, ping("n1, n2"), ping("n1, n3"), [], True),
        row(
            "discovery drops a host", FOUND, discovery("n1, n2, n3"), discovery("n1, n2"), [(TWO, TWO)], False
        ),
        row(
            "a host must find no other",
            "{found: peers, by: n1, others: none}",
            discovery("n1, n2"),
            discovery("n1, n2"),
            [(("n1",), ())],
            False,
        ),
        row(
            "only the fix has the peer",
            "{found: peers, by: [n1, n2], others: n3}",
            discovery("n1, n2"),
            discovery("n1, n2, n3"),
            [],
            True,
        ),
        row("queries have no peers", "{queries: all, count: 0}", NEW_NODE, "", [(ALL, ())], False),
        row(
            "no common host",
            "{queries: all but n1, count: 0}",
            "network: {nodes: {n2: null, n3: null, n4: {on: sw1}}}, traffic: {feed: {receivers: n4}}",
            "",
            [],
            True,
        ),
    ],
)
def test_scope_of_expectation_about_hosts(expect, fault, fix, expected, omits):
    parts, has_omission = limited(expect, fault, fix)
    assert [(part.hosts, peers_of(part)) for part in parts] == expected
    assert has_omission is omits


def connections(clients: str) -> str:
    ssh = "{connections: {n2: 10.77.0.2}, from: n1, protocol: tcp, port: 22}"
    database = f"{{connections: {{n1: 10.77.0.1}}, from: [{clients}], protocol: tcp, port: 5432}}"
    return f"traffic: {{ssh: {ssh}, db: {database}}}"


@pytest.mark.parametrize(
    ("keys", "fault", "fix", "excepted", "omits"),
    [
        row("same connections", "", "n2, n3", "n2, n3", [()], False),
        row("the fix drops a client", "", "n2, n3", "n2", [(("n3", "n1"),)], False),
        row("the fix adds a client", "", "n2", "n2, n3", [()], True),
        row("no common client", "", "n2", "n3", [], True),
        row("an exception is kept", "except: [[n3, n1]]", "n2, n3", "n2, n3", [(("n3", "n1"),)], False),
    ],
)
def test_scope_of_expectation_about_connections(keys, fault, fix, excepted, omits):
    parts, has_omission = limited(f"{{connects: db, at: 30s, {keys}}}", connections(fault), connections(fix))
    assert ([part.excepted for part in parts], has_omission) == (excepted, omits)


SMALL_CLUSTER = "traffic: {ping: {omping: all}, pve: {corosync: [n1, n2], transport: knet}}"


def without_n3(at_s: int) -> str:
    return f"{CLUSTER}, timeline: [{{at: {at_s}s, shutdown: n3}}]"


@pytest.mark.parametrize(
    ("fault", "fix", "is_checked"),
    [
        row("same nodes", CLUSTER, CLUSTER, True),
        row("the fix removes a node", CLUSTER, SMALL_CLUSTER, False),
        row("the fix adds a node", SMALL_CLUSTER, CLUSTER, True),
        row("the fix stops a node", CLUSTER, without_n3(20), False),
        row("the fix stops a node after the check", CLUSTER, without_n3(80), True),
        row("both variants stop the node", without_n3(20), without_n3(20), True),
    ],
)
def test_cluster_is_checked_only_if_the_fix_keeps_its_nodes(fault, fix, is_checked):
    parts, has_omission = limited("{cluster: pve, at: 50s, ring: whole}", fault, fix)
    assert (len(parts), has_omission) == (int(is_checked), not is_checked)


def test_control_without_a_remaining_check_is_inapplicable():
    with pytest.raises(InapplicableControlError, match="n3"):
        control_of(DELIVERS, feed("receivers: n2"), feed("receivers: n3"))
