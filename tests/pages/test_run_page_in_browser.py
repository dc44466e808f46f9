"""The page of a run as people use it: in Chromium, opened from a file, by mouse, keyboard and ear."""

import pytest
from selenium.webdriver import ActionChains, Chrome, Keys
from selenium.webdriver.common.by import By

from _mcast.reporting.html.report import render_run_page
from tests.pages.conftest import Opened, Shown
from tests.pages.contrast import CONTRAST

pytestmark = pytest.mark.xdist_group("browser")


def signs(browser: Chrome) -> list[str]:
    """The words in the picture."""
    return [one.text for one in browser.find_elements(By.CSS_SELECTOR, ".network text") if one.text]


@pytest.mark.slow
def test_slider_updates_diagram(opened: Opened, runs: tuple[Shown, Shown]):
    browser = opened(render_run_page(*runs[0]))
    slider = browser.find_element(By.ID, "moment")
    slider.send_keys(Keys.HOME)
    assert browser.find_element(By.ID, "now").text == "0.0 s"
    before = signs(browser)
    slider.send_keys(Keys.END)
    assert browser.find_element(By.ID, "now").text == f"{runs[0][0].duration_s:.1f} s"
    assert before.count("M") == before.count("✓") == 3
    after = signs(browser)
    assert after.count("✗") == 3
    assert "M" not in after


@pytest.mark.slow
def test_the_failure_is_found_and_opened_by_keyboard(opened: Opened, runs: tuple[Shown, Shown]):
    story = runs[0][0]
    browser = opened(render_run_page(*runs[0]))
    browser.find_element(By.ID, "moment").send_keys(Keys.HOME)
    for _ in range(20):
        ActionChains(browser).send_keys(Keys.TAB).perform()
        if "First unexpected result of" in (
            browser.switch_to.active_element.get_attribute("aria-label") or ""
        ):
            break
    browser.switch_to.active_element.send_keys(Keys.ENTER)
    assert story.wrong is not None
    assert browser.find_element(By.ID, "now").text.startswith(f"{story.wrong.at_s:g}")
    assert browser.find_elements(By.CSS_SELECTOR, ".network .box.stopped")
    assert browser.switch_to.active_element.get_attribute("aria-pressed") == "true"


@pytest.mark.slow
def test_keyboard_navigates_between_events(opened: Opened, runs: tuple[Shown, Shown]):
    browser = opened(render_run_page(*runs[0]))
    body = browser.find_element(By.TAG_NAME, "body")
    at = browser.find_element(By.ID, "now").text
    body.send_keys("p")
    earlier = browser.find_element(By.ID, "now").text
    body.send_keys("n")
    assert earlier != at == browser.find_element(By.ID, "now").text


@pytest.mark.slow
def test_one_slider_controls_fault_and_fix_runs(opened: Opened, runs: tuple[Shown, Shown]):
    fault, fix = runs
    browser = opened(render_run_page(*fix, before=fault))
    browser.find_element(By.ID, "moment").send_keys(Keys.END)
    heard = [one.text for one in browser.find_elements(By.CLASS_NAME, "hearing")]
    assert heard == ["Of 3 receivers, 3 receive no datagrams.", "Of 3 receivers, 3 receive all datagrams."]


@pytest.mark.slow
def test_focusable_elements_have_accessible_names(opened: Opened, runs: tuple[Shown, Shown]):
    fault, fix = runs
    browser = opened(render_run_page(*fix, before=fault))
    tree = browser.execute_cdp_cmd("Accessibility.getFullAXTree", {})["nodes"]
    focusable = [
        node
        for node in tree
        if any(one["name"] == "focusable" and one["value"]["value"] for one in node.get("properties", ()))
    ]
    assert len(focusable) > 10
    assert [node for node in focusable if not node.get("name", {}).get("value")] == []


@pytest.mark.parametrize("scheme", ["light", "dark"])
def test_text_has_sufficient_contrast(opened: Opened, runs: tuple[Shown, Shown], scheme: str):
    fault, fix = runs
    browser = opened("")
    browser.execute_cdp_cmd(
        "Emulation.setEmulatedMedia", {"features": [{"name": "prefers-color-scheme", "value": scheme}]}
    )
    opened(render_run_page(*fix, before=fault))
    found = browser.execute_script(CONTRAST)
    assert len(found) > 100
    assert [one for one in found if one[0] < 4.5] == []
