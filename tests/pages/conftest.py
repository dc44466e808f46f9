"""A real browser for pages, and a fault and its fix to show."""

import os
import shutil
from collections.abc import Callable, Iterator
from pathlib import Path

import pytest
from selenium import webdriver
from selenium.webdriver.chrome.service import Service

from _mcast.engine.runner.predict import predict
from _mcast.plan.build import build_all
from _mcast.reporting.diagram.layout import lay_out
from _mcast.reporting.diagram.model import Diagram
from _mcast.reporting.timeline.builder import build_timeline
from _mcast.reporting.timeline.model import RunTimeline

NOBODY_ASKS = """\
scenario: Nobody asks
source: the test
network:
  switches:
    sw1: {profile: juniper-ex}
  nodes:
    n: {count: 3, on: sw1}
traffic:
  totem: {group: 239.192.3.20, rate: 1/s}
expect:
  - {deliver: totem, until: 300s, result: all}
variants:
  as-shipped: {}
  querier-on:
    network: {switches: {sw1: {querier: on}}}
"""
QUIET = (
    "--headless=new",
    "--disable-gpu",
    "--disable-background-networking",
    "--disable-component-update",
    "--disable-sync",
    "--no-first-run",
)

Shown = tuple[RunTimeline, Diagram]
Opened = Callable[[str], webdriver.Chrome]


@pytest.fixture(scope="session")
def runs(tmp_path_factory: pytest.TempPathFactory) -> tuple[Shown, Shown]:
    """A fault and its fix."""
    file = tmp_path_factory.mktemp("runs") / "asks.scenario.yaml"
    file.write_text(NOBODY_ASKS, encoding="utf-8")
    found = []
    for plan in build_all(file):
        prediction = predict(plan)
        found.append(
            (
                build_timeline(plan, prediction.records, prediction.outcome.verdicts),
                lay_out(plan, badges=True),
            )
        )
    fault, fix = found
    return fault, fix


@pytest.fixture(scope="session")
def browser(tmp_path_factory: pytest.TempPathFactory) -> Iterator[webdriver.Chrome]:
    """Chromium without a window."""
    program = shutil.which("chromium") or shutil.which("google-chrome")
    driver = shutil.which("chromedriver")
    if program is None or driver is None:
        pytest.skip("Chromium is not installed; fix: sudo apt-get install chromium-driver")
    options = webdriver.ChromeOptions()
    options.binary_location = program
    for argument in (*QUIET, f"--user-data-dir={tmp_path_factory.mktemp('chromium')}"):
        options.add_argument(argument)
    if os.geteuid() == 0:
        options.add_argument("--no-sandbox")
    options.set_capability("goog:loggingPrefs", {"browser": "ALL"})
    found = webdriver.Chrome(options=options, service=Service(driver))
    try:
        yield found
    finally:
        found.quit()


@pytest.fixture
def opened(browser: webdriver.Chrome, tmp_path: Path) -> Iterator[Opened]:
    """Open a page as by a double click; at the end nothing may stand in the console."""
    browser.get_log("browser")

    def open_page(page: str) -> webdriver.Chrome:
        file = tmp_path / "report.html"
        file.write_text(page, encoding="utf-8")
        browser.get(file.as_uri())
        return browser

    yield open_page
    assert browser.get_log("browser") == []
