"""The opening sentences, the membership chart and the marked diagram of the run and customer reports."""

import html
import re
from functools import cache
from pathlib import Path

import pytest

from _mcast.engine.runner.predict import predict
from _mcast.plan.build import build
from _mcast.reporting.diagram.layout import lay_out
from _mcast.reporting.html.assumptions import for_customer
from _mcast.reporting.html.chart import Axis, membership_section
from _mcast.reporting.html.customer import Advice, Device, customer_page
from _mcast.reporting.html.masking import Mask
from _mcast.reporting.html.picture import lay_out_for_customer, lay_out_run
from _mcast.reporting.html.report import render_run_page
from _mcast.reporting.timeline.builder import build_timeline
from _mcast.reporting.timeline.sentences import join_sentences, without_internal_notes
from _mcast.reporting.timeline.spans import MembershipSpan
from _mcast.scenario.loader import load

pytestmark = pytest.mark.xdist_group("browser")

SCENARIOS = Path(__file__).parents[2] / "scenarios"
JUNIPER = "juniper-core-and-cisco-edge"
OVERLAPS = """
const box = (item) => item.getBoundingClientRect();
const visible = (selector) => [...document.querySelectorAll(selector)]
  .filter((item) => item.checkVisibility({ visibilityProperty: true }) && box(item).width > 0);
const touch = (a, b) => Math.min(a.right, b.right) - Math.max(a.left, b.left) > 1
  && Math.min(a.bottom, b.bottom) - Math.max(a.top, b.top) > 1;
const items = visible(".network :is(.box, .cable) > text, .network :is(.port, .says) > rect, "
  + ".network :is(.ear, .symbol) > circle, .marker > rect, .first-wrong, .ruler text");
const boxes = items.map(box);
const name = (item) => (item.matches("text") ? item : item.parentElement).textContent;
const found = items.flatMap((a, i) => items.slice(0, i)
  .filter((b, j) => touch(boxes[i], boxes[j])
    && !(a.matches(".network text") && a.parentNode === b.parentNode))
  .map((b) => [name(a), name(b)]));
return [items.length, found];
"""


@cache
def run_of(name, variant=0):
    plan = build(load(next(SCENARIOS.rglob(f"{name}.scenario.yaml"))).variants[variant])
    prediction = predict(plan)
    return build_timeline(plan, prediction.records, prediction.outcome.verdicts), plan


def text_of(page):
    return html.unescape(re.sub(r"<[^>]+>", " ", page[page.index("<main>") : page.index("</main>")]))


@pytest.mark.parametrize(
    ("name", "impact", "cause"),
    [
        ("knet-second-port-closed", "n3 had no quorum from 20 s until the end", "UDP port 5406"),
        ("two-node-left-on", "more than one partition had quorum", "has been down"),
        ("short-outage-with-pacemaker", "n3 would be fenced", "drops all frames"),
        ("knet-short-outage", "delivered no messages for", "drops all frames"),
        (JUNIPER, "store1 to store5 stopped receiving", "every 300 s"),
    ],
)
def test_run_summary_has_three_sentences(name, impact, cause):
    summary = run_of(name)[0].summary
    assert impact in summary.impact
    assert cause in summary.cause
    for sentence in (summary.impact, summary.cause, summary.action):
        assert sentence.endswith(".")
        assert ". " not in sentence


def test_a_healthy_cluster_needs_no_action():
    story, _ = run_of("knet-second-port-closed", 1)
    assert story.clusters[0].impact == ""
    assert story.summary.action == "No change is needed."


def test_membership_chart_shows_cluster_split():
    (cluster,) = run_of("knet-second-port-closed")[0].clusters
    last = {span.host: (span.members, span.is_quorate) for span in cluster.spans}
    assert last == {"n1": (("n1", "n2"), True), "n2": (("n1", "n2"), True), "n3": (("n3",), False)}


def test_membership_chart_and_summary_are_masked():
    story, plan = run_of("knet-second-port-closed")
    mask = Mask()
    mask.learn(plan)
    page = render_run_page(mask.data(story), lay_out(mask.data(plan), badges=True))
    assert "no quorum, members node-3" in page
    assert "node-3 had no quorum" in page
    assert not re.search(r"\bn[123]\b", page[page.index("<main>") :])


def test_the_customer_report_marks_the_fault_and_has_no_internal_notes():
    story, plan = run_of(JUNIPER)
    core = Device(name="core", title="", typed="", changes=(), by_hand=("reset it",), members=("core",))
    page = customer_page(story, lay_out_for_customer(plan), Advice(devices=(core,)))
    assert '<g class="box switch fault" data-devices="edge-south.52">' in page
    assert '<g class="box switch change" data-devices="core.52">' in page
    before_assumptions = text_of(page).partition("Assumptions")[0]
    assert before_assumptions.count("expires its router port") == 1
    assert not re.search("profile|rfc-4541|juniper-els|mcast", before_assumptions)
    juniper, cisco = sorted(for_customer(story.assumptions), key=lambda item: item.reason, reverse=True)
    assert juniper.reason.startswith("Juniper QFX")
    assert "the membership timeout (260 s)" in cisco.reason
    assert (cisco.file, cisco.text) == ("", "")


def test_sentences_are_joined_without_changing_names():
    text = "The link fails (line 3). Alpha is off. As a result, sw1 forgets it. Port 2 is closed."
    assert (
        without_internal_notes(join_sentences(text, {"Alpha"}))
        == "The link fails; Alpha is off, so sw1 forgets it; port 2 is closed."
    )


@pytest.mark.slow
@pytest.mark.parametrize("name", [JUNIPER, "knet-second-port-closed", "active-backup-misses-a-silent-link"])
def test_badges_and_markers_do_not_overlap_in_a_browser(opened, name):
    story, plan = run_of(name)
    count, found = opened(render_run_page(story, lay_out_run(story, plan))).execute_script(OVERLAPS)
    assert count > 20
    assert found == []


@pytest.mark.parametrize(("ends_quorate", "first_band"), [(True, "starting"), (False, "inquorate")])
def test_a_start_is_neutral_only_if_the_node_gains_quorum(ends_quorate, first_band):
    spans = (
        MembershipSpan(host="n1", start_s=0, end_s=3, members=("n1",), is_quorate=False),
        MembershipSpan(host="n1", start_s=3, end_s=5, members=("n1", "n2"), is_quorate=ends_quorate),
    )
    (track,) = membership_section("", spans, 2, Axis(duration_s=5)).tracks
    assert next(band.name for band in track.bands if band.x == 0) == first_band
