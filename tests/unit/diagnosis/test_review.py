"""Every fact type and field is either evaluated by a rule or reported as not checked."""

import inspect
import sys
from dataclasses import fields, replace
from pathlib import Path

import pytest

from _mcast_site.diagnosis.conclusion import conclusion
from _mcast_site.diagnosis.diagnose import diagnose
from _mcast_site.diagnosis.fact_index import FactIndex
from _mcast_site.diagnosis.review.health import shows_health
from _mcast_site.diagnosis.review.summary import review
from _mcast_site.facts import cluster, host_filters, host_multicast, patterns, port_settings, probes, snooping
from _mcast_site.facts.cluster import ClusterLink, ClusterSeen, Totem, TotemLogged, TotemSettings
from _mcast_site.facts.host_multicast import ReversePathDrops
from _mcast_site.facts.observation import Fact
from _mcast_site.facts.port_settings import (
    DescribedPort,
    DescribedPorts,
    PortProblem,
    PortRestriction,
    TrunkLacks,
)
from _mcast_site.facts.probes import PeerSilent, Pinged
from _mcast_site.facts.snooping import Family, NoQuerier, QuerierSeen, Snooping, TableOverflow, TaggedBridge
from _mcast_site.ingest.outputs.read import read
from tests.unit.diagnosis.figures import pair

MODULES = (cluster, host_filters, host_multicast, patterns, port_settings, probes, snooping)
CLASSES = [kind for module in MODULES for _, kind in inspect.getmembers(module, inspect.isclass)]
NOT_COVERED = {Fact, host_multicast.GroupCaptured, snooping.FailedQuerierHook}
TYPES = [kind for kind in dict.fromkeys(CLASSES) if issubclass(kind, Fact) and kind not in NOT_COVERED]
NOT_EVALUATED = {(kind, name): topic for kind in TYPES for name, topic in kind.unevaluated.items()}
SAMPLES = Path(__file__).parents[1] / "ingest" / "outputs" / "samples"
LABELS = {
    "GroupArrived.datagrams",
    "GroupFlooded.datagrams",
    "GroupFlooded.interface",
    "JoinRefused.times",
    "JoinRefused.interface",
    "TotemLogged.times",
    "NothingHeard.lasted_s",
    "PeerSilent.tool",
    "PortProblem.detail",
    "PortProblem.to",
    "HostFilter.doubt",
    "Snooping.is_default",
    "ReversePathDrops.is_cumulative",
}
"""Fields that only identify or describe their fact in the listing. Their values cannot indicate a fault."""
READ_AS_CONTEXT = {(ClusterSeen, "qdevice"), (Snooping, "querier_address")}
"""Fields that rules read in order to interpret other facts. No rule finds a fault in their own values."""


def complaints():
    """Yield sets of facts that together reach every rule."""
    readings = [read(path.read_text(encoding="utf-8")).facts for path in sorted(SAMPLES.glob("*.txt"))]
    yield from readings
    extra = (
        TrunkLacks(port="p1", to="east", vlans=("5",)),
        Pinged(peer="n2", size=1400, sent=5, received=0),
        Pinged(peer="n2", size=84, sent=5, received=5),
        Snooping(family=Family.IGMP, on=True, querier=True, query_interval_s=60, vlan="5", where="east"),
        QuerierSeen(family=Family.IGMP, address="10.0.0.1", interval_s=125),
        PeerSilent(peer="n3"),
    )
    yield (*extra, *(fact for facts in readings for fact in facts))
    yield extra
    yield (
        TotemSettings(transport="udp", nodes=("n1",)),
        Snooping(family=Family.IGMP, on=True, querier=False, vlan="5", where="east"),
        Snooping(family=Family.IGMP, on=True, querier=True, vlan="6", where="east"),
        DescribedPorts(where="east", ports=(DescribedPort(port="p2", to="n1", vlans="5-6"),)),
        PortProblem(
            where="east", restriction=PortRestriction.SHUT_DOWN, port="p2", vlans="5-6", detail="is off"
        ),
        PortProblem(
            where="east", restriction=PortRestriction.VLAN_INACTIVE, port="", vlans="5", detail="is off"
        ),
        TaggedBridge(vlans="all", own=("5",)),
    )


def test_every_fact_type_is_checked_or_reported():
    assert len(TYPES) > 20
    assert [kind for kind in TYPES if bool(kind.subject) == bool(kind.open_subject)] == []


@pytest.mark.slow
def test_every_field_is_evaluated_or_reported(monkeypatch):
    cases = [*complaints(), (ClusterLink(link="0", size=3),)]
    evaluated = set()

    def record(fact, name):
        caller = sys._getframe(1).f_code
        # Generated methods, formatting and normalisation read every field without evaluating it.
        is_generated = caller.co_filename.startswith("<") or caller.co_filename.endswith("dataclasses.py")
        is_description = "describe" in caller.co_name or Path(caller.co_filename).name == "formatting.py"
        if not is_generated and not is_description and Path(caller.co_filename).name != "canonical.py":
            evaluated.add((type(fact), name))
        return object.__getattribute__(fact, name)

    with monkeypatch.context() as patch:
        for kind in TYPES:
            patch.setattr(kind, "unevaluated", {})
            patch.setattr(kind, "__getattribute__", record)
        for facts in cases:
            review(facts, diagnose(facts))
            shows_health(FactIndex(facts))
    declared = {(kind, field.name) for kind in TYPES for field in fields(kind)}
    ignored = {f"{kind.__name__}.{name}" for kind, name in declared - evaluated - NOT_EVALUATED.keys()}
    assert {name for name in ignored if not name.endswith((".at", ".where"))} == LABELS
    assert NOT_EVALUATED.keys() - READ_AS_CONTEXT <= declared - evaluated


def test_a_field_that_no_rule_reads_is_named():
    assert NOT_EVALUATED[TotemSettings, "ttl"] in review([TotemSettings(ttl=1)], ()).not_checked
    assert NOT_EVALUATED[TotemSettings, "ttl"] not in review([TotemSettings()], ()).not_checked


@pytest.mark.parametrize(
    "fact",
    [
        PeerSilent(peer="n2"),
        NoQuerier(family=Family.IGMP),
        QuerierSeen(family=Family.IGMP, address="10.0.0.1", interval_s=600),
        ClusterSeen(count=2, expected=3),
        ClusterLink(link="1", lost=("2",)),
        ReversePathDrops(packets=3),
        TotemLogged(what=Totem.LEFT),
        TableOverflow(),
    ],
    ids=lambda fact: type(fact).__name__,
)
def test_an_abnormal_fact_that_supports_no_cause_is_unexplained(fact):
    assert len(review([fact], ()).unexplained) == 1


def test_the_conclusion_of_a_probe_mentions_slow_and_duplicate_multicast():
    unicast, multicast = pair("", "n2", range(1, 601))
    (slow,) = conclusion((replace(unicast, mean_s=0.0002), replace(multicast, mean_s=0.07)))
    assert "Multicast is delayed: the mean round-trip time to n2 is 70.0 ms for multicast" in slow
    (duplicated,) = conclusion((unicast, replace(multicast, duplicates=600)))
    assert "600 duplicate replies were received from n2" in duplicated
