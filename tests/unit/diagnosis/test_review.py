"""Every fact type and field is either evaluated by a rule or reported as not checked."""

import sys
from dataclasses import fields, replace
from pathlib import Path

import pytest

from _mcast_site import facts as f
from _mcast_site.diagnosis.conclusion import conclusion
from _mcast_site.diagnosis.diagnose import diagnose
from _mcast_site.diagnosis.fact_index import FactIndex
from _mcast_site.diagnosis.review.health import shows_health
from _mcast_site.diagnosis.review.summary import review
from _mcast_site.ingest.outputs.read import read
from tests.unit.diagnosis.figures import pair

EXPORTED = [getattr(f, name) for name in f.__all__]
TYPES = [kind for kind in EXPORTED if issubclass(kind, f.Fact) and kind is not f.Fact]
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
    "HostFilter.doubt",
    "Snooping.is_default",
    "ReversePathDrops.is_cumulative",
}
"""Fields that only identify or describe their fact in the listing. Their values cannot indicate a fault."""
READ_AS_CONTEXT = {(f.ClusterSeen, "qdevice"), (f.Snooping, "querier_address")}
"""Fields that rules read in order to interpret other facts. No rule finds a fault in their own values."""


def complaints():
    """Yield sets of facts that together reach every rule."""
    readings = [read(path.read_text(encoding="utf-8")).facts for path in sorted(SAMPLES.glob("*.txt"))]
    yield from readings
    extra = (
        f.TrunkLacks(port="p1", to="east", vlans=("5",)),
        f.Pinged(peer="n2", size=1400, sent=5, received=0),
        f.Pinged(peer="n2", size=84, sent=5, received=5),
        f.Snooping(family=f.Family.IGMP, on=True, querier=True, query_interval_s=60, vlan="5", where="east"),
        f.QuerierSeen(family=f.Family.IGMP, address="10.0.0.1", interval_s=125),
        f.PeerSilent(peer="n3"),
    )
    yield (*extra, *(fact for facts in readings for fact in facts))
    yield extra
    yield (
        f.TotemSettings(transport="udp", nodes=("n1",)),
        f.Snooping(family=f.Family.IGMP, on=True, querier=False, vlan="5", where="east"),
        f.Snooping(family=f.Family.IGMP, on=True, querier=True, vlan="6", where="east"),
        f.DescribedPorts(where="east", ports=(f.DescribedPort(port="p2", to="n1", vlans="5-6"),)),
        f.PortProblem(
            where="east", restriction=f.PortRestriction.SHUT_DOWN, port="p2", vlans="5-6", detail="is off"
        ),
        f.PortProblem(
            where="east", restriction=f.PortRestriction.VLAN_INACTIVE, port="", vlans="5", detail="is off"
        ),
        f.TaggedBridge(vlans="all", own=("5",)),
    )


def test_every_fact_type_is_checked_or_reported():
    assert len(TYPES) > 20
    assert [kind for kind in TYPES if bool(kind.subject) == bool(kind.open_subject)] == []


@pytest.mark.slow
def test_every_field_is_evaluated_or_reported(monkeypatch):
    cases = [*complaints(), (f.ClusterLink(link="0", size=3),)]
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
    assert NOT_EVALUATED[f.TotemSettings, "ttl"] in review([f.TotemSettings(ttl=1)], ()).not_checked
    assert NOT_EVALUATED[f.TotemSettings, "ttl"] not in review([f.TotemSettings()], ()).not_checked


@pytest.mark.parametrize(
    "fact",
    [
        f.PeerSilent(peer="n2"),
        f.NoQuerier(family=f.Family.IGMP),
        f.QuerierSeen(family=f.Family.IGMP, address="10.0.0.1", interval_s=600),
        f.ClusterSeen(count=2, expected=3),
        f.ClusterLink(link="1", lost=("2",)),
        f.ReversePathDrops(packets=3),
        f.TotemLogged(what=f.Totem.LEFT),
        f.TableOverflow(),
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
