"""The page for a support case, for each kind of result, and its chart in a browser."""

import re
from dataclasses import replace

import pytest
from selenium.webdriver import ActionChains, Keys
from selenium.webdriver.common.by import By

from _mcast.assumptions import Assumption, AssumptionKind
from _mcast.errors import ExitCode
from _mcast.plan.build import build_all
from _mcast.reporting.html.local_paths import make_path_shortener
from _mcast.reporting.summary import Summary
from _mcast.reporting.timeline.spans import MembershipSpan
from _mcast_site.case.presentation.content import (
    CaseCause,
    CaseEvent,
    CaseEvidence,
    CaseFix,
    CaseReport,
    CaseSource,
    Check,
    FixStep,
    Quote,
    Reproduction,
    ReproductionStatus,
)
from _mcast_site.case.presentation.page import case_page
from tests.pages.conftest import NOBODY_ASKS
from tests.pages.contrast import CONTRAST
from tests.pages.page_elements import Elements, written_by_others

pytestmark = pytest.mark.xdist_group("browser")

START_S = 1_773_014_400.0  # 2026-03-09 00:00:00 UTC
DAY_S = 86_400
OUTAGE_S = START_S + 3 * DAY_S + 3600
NODES = ("n1", "n2", "n3")
EMPTY = CaseReport(
    title="Cluster diagnosis",
    exit_code=ExitCode.PASSED,
    summary=Summary(impact="No outage was logged.", cause="No fault was found.", action="Change nothing."),
    reproduction=Reproduction(status=ReproductionStatus.NOT_ATTEMPTED, text="There is no symptom."),
)
FIREWALL = CaseCause(
    key="host-firewall-cluster-port",
    title="the firewall of n3 drops cluster traffic",
    certainty="probable",
    location="n3",
    devices=("n3",),
    supports=(
        CaseEvidence(
            text="n3 drops UDP port 5405",
            quotes=(
                Quote(location="/home/me/n3.tar.gz/iptables-save.txt:7", text="-A INPUT -p udp -j DROP"),
            ),
            omitted=2,
        ),
    ),
    check=Check(command="iptables -vnL INPUT", at="on n3", tells="the counter increases"),
    remedy="accept the port",
)
PORT = CaseCause(key="link-down", title="a link is down", certainty="possible", devices=("sw1",))


def spans_of(node):
    members = ("n3",) if node == "n3" else ("n1", "n2")
    times = (START_S, OUTAGE_S, OUTAGE_S + 40, START_S + 5 * DAY_S)
    for number, (own, is_quorate) in enumerate(((NODES, True), (members, node != "n3"), (NODES, True))):
        yield MembershipSpan(
            host=node, start_s=times[number], end_s=times[number + 1], members=own, is_quorate=is_quorate
        )


def faulty_case(routine_events=3):
    """Return five days of logs with one outage of 40 s."""
    routine = (
        CaseEvent(time_s=START_S + 100 * number, time="earlier", hosts=(NODES[number % 3],), text="MTU set")
        for number in range(routine_events)
    )
    outage = (
        CaseEvent(time_s=OUTAGE_S + after_s, time="03:00", hosts=("n3",), text=text, severity=severity)
        for after_s, text, severity in ((0, "link 0 is down", "fault"), (40, "link 0 is up", "recovery"))
    )
    return replace(
        EMPTY,
        exit_code=ExitCode.FAILED,
        causes=(FIREWALL, PORT),
        distinguish=Check(command="corosync-cfgtool -n", at="on n1"),
        events=(*routine, *outage),
        omitted_events=12,
        membership=tuple(span for node in NODES for span in spans_of(node)),
        utc_offset_s=7200,
        reproduction=Reproduction(status=ReproductionStatus.REPRODUCED, text="The model loses n3 too."),
        fix=CaseFix(
            text="accept the port",
            is_verified=True,
            steps=(FixStep(device="n3", text="add a rule", commands=("apply it",), undo=("revert it",)),),
        ),
        assumptions=(
            Assumption(kind=AssumptionKind.NOT_PARSED, file="/home/me/n2.tar.gz/etc/x", reason="unreadable"),
        ),
        not_checked=("the switch",),
        sources=(CaseSource(name="n3", files=4),),
    )


@pytest.fixture(scope="module")
def plan(tmp_path_factory):
    file = tmp_path_factory.mktemp("case") / "case.scenario.yaml"
    file.write_text(NOBODY_ASKS, encoding="utf-8")
    return next(iter(build_all(file)))


def test_a_case_shows_every_part_and_marks_only_the_probable_cause(plan):
    page = case_page(replace(faulty_case(), plan=plan))
    for text in (
        "Fault found",
        "-A INPUT -p udp -j DROP",
        "and 2 more lines",
        "corosync-cfgtool -n",
        "The model loses n3 too.",
        "apply it",
        "revert it",
        "(n2.tar.gz/etc/x)",
        "omits 12 further events",
        '<g class="box node fault" data-devices="n3">',
        '<g class="box switch" data-devices="sw1">',
    ):
        assert text in page
    assert "/home/me" not in page
    assert "juniper-ex" not in page


def test_an_ambiguous_case_claims_no_fault(plan):
    page = case_page(
        replace(faulty_case(), plan=plan, causes=(replace(FIREWALL, certainty="possible"), PORT))
    )
    assert "Several possible causes" in page
    assert "Possible fault: n3 and sw1" in page
    assert "Confirm the cause before you apply this fix." in page
    assert 'class="box node fault"' not in page


@pytest.mark.parametrize("code", list(ExitCode))
def test_only_a_passed_case_without_causes_is_shown_as_healthy(code):
    page = case_page(replace(EMPTY, exit_code=code))
    assert ("No fault found" in page) is (code is ExitCode.PASSED)
    assert "<h2>Timeline" not in page


def test_events_without_times_are_listed_without_a_chart():
    page = case_page(replace(EMPTY, events=(CaseEvent(time_s=None, time="", hosts=(), text="token lost"),)))
    assert "token lost" in page
    assert 'class="chart"' not in page


def test_markup_in_the_input_adds_no_element():
    case = faulty_case()
    strange = replace(
        written_by_others(case),
        causes=tuple(replace(written_by_others(one), certainty=one.certainty) for one in case.causes),
        events=tuple(replace(written_by_others(one), severity=one.severity) for one in case.events),
    )
    assert case_page(strange).count("alert(1)") > 40
    assert Elements(case_page(strange)).found == Elements(case_page(case)).found


@pytest.mark.slow
def test_a_short_outage_in_days_of_logs_can_be_found_and_zoomed(opened, plan):
    browser = opened(case_page(replace(faulty_case(2000), plan=plan)))

    def text_of(selector):
        return browser.find_element(By.CSS_SELECTOR, selector).text

    assert text_of(".period") == "12 Mar 02:59:52 to 03:00:48"
    assert "2 of the 2002 events" in text_of(".event-count")
    assert "1/3, no quorum" in text_of(".timeline")
    assert [one for one in browser.execute_script(CONTRAST) if one[0] < 4.5] == []

    timeline = browser.find_element(By.CLASS_NAME, "timeline")
    timeline.send_keys("0")
    assert text_of(".period") == "9 Mar 02:00:00 to 14 Mar 02:00:00"
    assert browser.find_element(By.CSS_SELECTOR, "rect.inquorate").size["width"] >= 1
    assert "the last 300 of the 2002 events" in text_of(".event-count")

    browser.find_element(By.CSS_SELECTOR, "[aria-label='Zoom in']").click()
    assert text_of(".period") == "10 Mar 08:00:00 to 12 Mar 20:00:00"
    timeline.send_keys(Keys.ARROW_RIGHT)
    assert text_of(".period") == "10 Mar 23:00:00 to 13 Mar 11:00:00"

    marker = browser.find_element(By.CSS_SELECTOR, ".marker.fault")
    assert marker.text == "2"
    ActionChains(browser, duration=0).click(marker).perform()
    assert "n3: link 0 is down" in text_of(".picked")
    drag = ActionChains(browser, duration=0).move_to_element_with_offset(marker, -15, 0).click_and_hold()
    drag.move_by_offset(30, 0).release().perform()
    assert text_of(".period").startswith("12 Mar 0")
    assert "2 of the 2002 events" in text_of(".event-count")


@pytest.mark.parametrize(
    ("paths", "shown"),
    [
        (["/home/me/a.tar.gz/logs/x:3", "/srv/sw1.cfg"], ["a.tar.gz/logs/x:3", "sw1.cfg"]),
        (["/home/me/site/n1/etc/x", "/home/me/site/n2/etc/x"], ["n1/etc/x", "n2/etc/x"]),
        (["/home/me/x.txt", "/srv/y.txt", "n1"], ["x.txt", "y.txt", "n1"]),
        ([r"C:\cases\x.txt"], ["x.txt"]),
        ([r"C:\cases\n1\x.txt", r"C:\cases\n10\x.txt"], [r"n1\x.txt", r"n10\x.txt"]),
    ],
)
def test_local_directories_are_removed(paths, shown):
    assert list(map(make_path_shortener(paths), paths)) == shown


def test_an_effect_is_not_listed_as_an_alternative():
    page = case_page(replace(faulty_case(), causes=(FIREWALL, replace(PORT, is_effect=True))))
    assert "Effect: a link is down" in page
    assert "Alternatives" not in page


@pytest.mark.slow
def test_a_loss_of_quorum_in_the_last_log_line_is_drawn(opened):
    healthy = MembershipSpan(host="n1", start_s=START_S, end_s=OUTAGE_S, members=NODES, is_quorate=True)
    lost = replace(healthy, start_s=OUTAGE_S, members=("n1",), is_quorate=False)
    browser = opened(case_page(replace(EMPTY, membership=(healthy, lost))))
    assert browser.find_element(By.CSS_SELECTOR, "rect.inquorate").size["width"] >= 10


def test_fix_precedes_the_evidence():
    headings = re.findall(r"<h2[^>]*>([^<]*)", case_page(faulty_case()))

    assert headings[:2] == ["Fix", "Cause and evidence"]
    assert headings.index("Fix") < headings.index("Timeline")
