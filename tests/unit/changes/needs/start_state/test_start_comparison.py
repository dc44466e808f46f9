"""The comparison of the state in which a change starts with the evidence of the site."""

from dataclasses import replace
from functools import cache

import pytest

from _mcast.analysis.verdicts.redundancy import DownLink
from _mcast.assumptions import AssumptionCode
from _mcast_site.changes.needs.assessment import Assessment
from _mcast_site.changes.needs.start_state import start_comparison
from _mcast_site.changes.needs.start_state.start_comparison import (
    agrees_with_evidence,
    observed_pattern,
    start_mismatches,
)
from _mcast_site.health.symptom import Symptom
from support.sites.collected_sites import NO_CARRIER
from support.sites.editing import sub
from support.tables import row
from tests.unit.changes.needs.collected_nodes import (
    STOPPED,
    archive,
    card,
    from_files,
    listings,
    neighbours,
    state_of,
    status,
)
from tests.unit.changes.needs.health_patterns import evidence, format_properties, pattern, views
from tests.unit.changes.needs.three_nodes import (
    QUORUM_DEVICE,
    SECOND_LINK,
    add_to_card,
    add_to_port,
    firewall,
    interfaces,
    transport,
)

UDP, UDPU = transport("udp"), transport("udpu")
N3_CUT_OFF = add_to_port(13, "shutdown")
BLOCKS_N3 = firewall("n1", output="ct state established accept\nip daddr 10.0.10.13 drop")
WHOLE, WITHOUT_N3 = archive("n1", status(1, 2, 3)), archive("n1", status(1, 2))
N3_STOPPED = archive("n3", STOPPED)
N3_UNPLUGGED = archive("n3", listings(card("eno1", "10.0.10.13/24", flags=NO_CARRIER), card("eno2")))


@pytest.mark.parametrize(
    ("edits", "agrees"),
    [
        row("a site without evidence cannot disagree", [N3_CUT_OFF], True),
        row("the files and the status are healthy", [WHOLE], True),
        row("only the files have a fault", [N3_CUT_OFF, WHOLE], False),
        row("only the status has a fault", [WITHOUT_N3], False),
        row("a stopped daemon explains the status", [WITHOUT_N3, N3_STOPPED], True),
        row("an unplugged card explains it", [WITHOUT_N3, N3_UNPLUGGED], True),
        row(
            "a node without power explains it",
            [archive("n1", status(1, 2), neighbours("10.0.10.13 dev eno1 FAILED"))],
            True,
        ),
        row("the ring survives on tracked connections", [BLOCKS_N3, WHOLE], True),
    ],
)
def test_files_and_running_state_predict_the_collected_status(cached_cluster, edits, agrees):
    site = from_files(cached_cluster.site(edits))
    assert agrees_with_evidence(state_of(site), site) is agrees


@pytest.fixture(scope="module")
def assess(cached_cluster):
    """Return a function that assesses some edits without simulating snooping."""

    @cache
    def assess(*edits) -> Assessment:
        state = state_of(cached_cluster.site(edits))
        return Assessment(replace(state, setting=replace(state.setting, simulates_snooping=False)))

    return assess


def down_link(node: str, peer: str, link: int) -> dict:
    return {node: frozenset({DownLink(link=link, node=node, peer=peer)})}


LOST_PROBE = {("n1", "n3"): False}


@pytest.mark.parametrize(
    ("edits", "symptom", "failing"),
    [
        row("a configured link is down", [SECOND_LINK], {"links": down_link("n1", "n3", 1)}, "link 13/1"),
        row("a link that no node has", [], {"links": down_link("n1", "n3", 1)}, ""),
        row("a multicast ring needs the probed group", [UDP], {"probes": LOST_PROBE}, "multicast 13"),
        row("kronosnet does not", [], {"probes": LOST_PROBE}, ""),
    ],
)
def test_observed_pattern_has_the_failures_that_concern_the_cluster(
    assess, monkeypatch, edits, symptom, failing
):
    monkeypatch.setattr(start_comparison, "read_evidence", lambda _: evidence(**symptom))
    holds = observed_pattern(assess(*edits).state, None).holds
    assert format_properties(key for key in holds if not holds[key]) == failing


def test_observed_pattern_has_a_link_that_only_one_copy_of_corosync_conf_defines(assess, monkeypatch):
    monkeypatch.setattr(start_comparison, "read_evidence", lambda _: evidence(links=down_link("n3", "n1", 1)))
    state = assess().state
    state = replace(state, files={**state.files, "n3": assess(SECOND_LINK).state.config})
    holds = observed_pattern(state, None).holds
    assert format_properties(key for key in holds if not holds[key]) == "link 13/1"


@pytest.fixture
def compare(monkeypatch, cached_cluster):
    """Return a function that compares a start with an observed pattern."""

    def compare(start, observed: str, *, site=None, keeps_connections=False, measured=None):
        monkeypatch.setattr(start_comparison, "observed_pattern", lambda *_: pattern(observed))
        monkeypatch.setattr(start_comparison, "read_evidence", lambda _: evidence())
        site = site or cached_cluster.site()
        return start_mismatches(start, site, keeps_connections=keeps_connections, measured=measured)

    return compare


SMALL_MTU = add_to_card("n3", "eno1", "mtu 1400")
DUPLICATE = sub(interfaces("n2"), "10.0.20.12", "10.0.10.13")
DROPS_GROUP = firewall("n3", input="ip daddr 224.0.0.0/4 drop")
N3_DROPS_N1 = firewall("n3", input="ip saddr 10.0.10.11 drop")


@pytest.mark.parametrize(
    ("edits", "observed", "agrees"),
    [
        row("a healthy start has the vote of the device", [QUORUM_DEVICE], "ring, -device", False),
        row("a successful probe hides no other difference", [UDP, DROPS_GROUP], "multicast 13, ring", False),
        row("the load decides who misses large messages", [UDP, SMALL_MTU], "-ring, -reception 1", True),
        row("without a black hole, the load explains nothing", [UDP], "-ring, -reception 1", False),
        row("a black hole separates no other nodes", [UDPU, SMALL_MTU], "-ring, peers 13, -peers 12", False),
        row(
            "a black hole leaves no dead link working",
            [UDPU, SMALL_MTU, add_to_port(12, "shutdown")],
            "-ring, link 12/0",
            False,
        ),
        row(
            "a narrow backup link may stall the ring",
            [SECOND_LINK, add_to_card("n?", "eno2", "mtu 9000")],
            "-ring",
            True,
        ),
        row("an address conflict explains no other fault", [DUPLICATE], "-link 23/0, peers 13, ring", False),
        row("tracking does not explain a failure", [BLOCKS_N3], "peers 13, -link 12/0", False),
    ],
)
def test_only_properties_that_the_start_decides_must_agree(assess, compare, edits, observed, agrees):
    mismatches = compare(assess(*edits), observed, keeps_connections=True)
    assert [each.code for each in mismatches] == ([] if agrees else [AssumptionCode.START_MISMATCH])


def lab(rings: str, **fields) -> Symptom:
    return Symptom(size=3, views=views(rings), **fields)


@pytest.mark.parametrize(
    ("edits", "measured", "observed", "agrees"),
    [
        row("a working ring receives multicast from n1", [UDP], lab("123"), "-multicast 13", False),
        row("a working ring receives multicast from n2", [UDP], lab("123"), "-multicast 23", False),
        row("a working multicast ring", [UDP, DROPS_GROUP], lab("123"), "ring", True),
        row("a split ring shows nothing about multicast", [], lab("12 3"), "-ring, -multicast 13", True),
        row("the memberships of a kronosnet lab count", [], lab("12 3"), "-ring, peers 13", False),
        row("a stopped daemon breaks any ring", [UDP], lab("12", stopped=("n3",)), "-ring", False),
        row("only the lab splits the multicast ring", [UDP], lab("12 3"), "ring", False),
        row("a race decides the membership of each end", [N3_DROPS_N1], lab("12 3"), "-membership 1", True),
        row("a race decides that of the third node", [N3_DROPS_N1], lab("12 3"), "-membership 2", True),
        row("no race joins the two ends", [N3_DROPS_N1], lab("12 3"), "peers 13", False),
        row("a whole ring has no races", [N3_DROPS_N1], lab("123"), "-peers 12", False),
    ],
)
def test_only_stable_properties_of_a_lab_must_agree(assess, compare, edits, measured, observed, agrees):
    assert (compare(assess(*edits), observed, measured=measured) == []) is agrees


def test_lab_must_agree_even_on_a_failure_that_tracking_cannot_explain(assess, compare):
    """Connection tracking can only keep a property working, so it never explains an observed failure."""
    assert compare(assess(BLOCKS_N3), "-ring, -peers 13", keeps_connections=True, measured=lab("123"))


@pytest.mark.parametrize(
    ("edits", "observed", "advice"),
    [
        row("the files lack a fault", [], "-ring", "run mcast diagnose"),
        row(
            "the files have a fault that the site lacks",
            [N3_CUT_OFF],
            "ring",
            "check that the files are current",
        ),
        row("each side has its own fault", [N3_CUT_OFF], "peers 13, -peers 12", "run mcast diagnose"),
        row("only tracked connections work", [BLOCKS_N3], "ring, peers 13", "correct it first"),
        row("another fault is missing too", [BLOCKS_N3], "ring, -link 12/0", "run mcast diagnose"),
        row(
            "two links are down",
            [SECOND_LINK],
            "-link 13/0, -link 12/1",
            "--ignore-need link0 --ignore-need link1",
        ),
    ],
)
def test_mismatch_names_the_next_step(assess, compare, edits, observed, advice):
    (mismatch,) = compare(assess(*edits), observed)
    assert advice in mismatch.reason


def test_mismatch_does_not_offer_to_ignore_a_link_if_a_membership_differs_too(assess, compare):
    (mismatch,) = compare(assess(SECOND_LINK), "-link 13/1, -peers 13")
    assert "--ignore-need" not in mismatch.reason


def test_mismatch_recommends_a_rehearsal_if_a_daemon_is_stopped(cached_cluster):
    site = cached_cluster.site([WITHOUT_N3, N3_STOPPED])
    (mismatch,) = start_mismatches(Assessment(state_of(site)), site, keeps_connections=False)
    assert "mcast rehearse" in mismatch.reason
    assert mismatch.file == site.arguments[0]


def test_mismatch_of_a_site_without_arguments_names_no_file(cached_cluster, assess, compare):
    (mismatch,) = compare(assess(), "-ring", site=replace(cached_cluster.site(), arguments=()))
    assert mismatch.file == ""


@pytest.mark.parametrize(
    ("measured", "subject"),
    [row("the model", None, "the predicted start"), row("a lab", lab("123"), "the start of the lab")],
)
def test_mismatch_names_the_source_of_the_start(assess, compare, measured, subject):
    (mismatch,) = compare(assess(), "-ring", measured=measured)
    assert mismatch.reason.startswith(subject)
