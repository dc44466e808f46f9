"""Time writing the HTML report for a ten-minute run, and opening a report with thousands of results.

python -m benchmarks.speed.reports [--results 5000] [--failed 500] [--rounds 5] [--keep FOLDER]

The run is a prediction of a 600 s scenario. The time to write its report is measured twice: in this process,
and as a command, which includes Python start-up.

The large report repeats the results of bundled scenarios under different names. Its failures are produced by
evaluating a variant against the expectations of another variant. Headless Chromium measures the time from
requesting the file until the page is rendered, and the time to display the details of a failure.
"""

import argparse
import os
import shutil
import statistics
import subprocess
import sys
import tempfile
import time
from collections.abc import Callable, Iterator
from dataclasses import replace
from itertools import cycle, islice, pairwise
from pathlib import Path

from selenium import webdriver
from selenium.webdriver.chrome.service import Service
from selenium.webdriver.common.by import By
from selenium.webdriver.support.wait import WebDriverWait

from _mcast.engine.runner.predict import predict
from _mcast.plan.build import build_all
from _mcast.plan.types.model import Plan
from _mcast.reporting.html.grid import Result, render_grid, result_of
from _mcast.reporting.html.report import Run, report
from _mcast.review.stored_runs import load

ROOT = Path(__file__).resolve().parents[2]
LONG = ROOT / "scenarios" / "probe-tools" / "proxmox-ten-minutes.scenario.yaml"
MANY = ROOT / "scenarios" / "querier-missing"
LIMIT_S = 60


def median(measure: Callable[[], object], rounds: int) -> float:
    """Return the median duration of ``rounds`` calls, after one warm-up call."""
    measure()
    taken = []
    for _ in range(rounds):
        began_s = time.perf_counter()
        measure()
        taken.append(time.perf_counter() - began_s)
    return statistics.median(taken)


def judged(plan: Plan) -> Result:
    return result_of(predict(plan).outcome)


def kinds() -> tuple[list[Result], list[Result]]:
    """Predict bundled scenarios and return two lists: the results that passed, and all others."""
    found = []
    for file in sorted(MANY.glob("*.scenario.yaml")):
        plans = build_all(file)
        found += [judged(plan) for plan in plans]
        for plan, other in pairwise(plans):
            found.append(judged(replace(plan, expectations=other.expectations)))
    return [result for result in found if result.state == "passed"], [
        result for result in found if result.state != "passed"
    ]


def many(count: int, failed: int) -> Iterator[Result]:
    passed, failures = kinds()
    mixed = (*islice(cycle(failures), failed), *islice(cycle(passed), count - failed))
    for number, result in enumerate(mixed):
        yield replace(result, name=f"{result.name}-{number}")


def browser() -> webdriver.Chrome:
    """Start the installed Chromium. Both paths are given so that Selenium does not access the network."""
    options = webdriver.ChromeOptions()
    options.binary_location = installed("chromium", "google-chrome")
    options.add_argument("--headless=new")
    if os.geteuid() == 0:
        options.add_argument("--no-sandbox")
    return webdriver.Chrome(options=options, service=Service(installed("chromedriver")))


def installed(*names: str) -> str:
    found = next(filter(None, map(shutil.which, names)), None)
    return found or sys.exit(f"{names[0]} is not installed: apt-get install chromium chromium-driver")


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawTextHelpFormatter)
    parser.add_argument("--results", type=int, default=5000)
    parser.add_argument("--failed", type=int, default=500)
    parser.add_argument("--rounds", type=int, default=5)
    parser.add_argument("--keep", type=Path, help="keep the generated reports in this folder")
    given = parser.parse_args()
    with tempfile.TemporaryDirectory(prefix="mcast-reports-") as scratch:
        folder = given.keep or Path(scratch)
        mcast = [sys.executable, "-m", "multicast_harness"]
        subprocess.run(
            [*mcast, "predict", "-q", "--folder", f"{scratch}/runs", str(LONG)],
            check=False,
            stdout=subprocess.DEVNULL,
        )
        run = min((path for path in Path(scratch, "runs").iterdir()), key=lambda path: path.name)

        def write() -> None:
            found = load(run)
            page = report([Run(result=result_of(found.outcome), folder=run, finished=found)])
            (folder / "one.html").write_text(page, encoding="utf-8")

        command = [*mcast, "report", str(run), "-o", f"{scratch}/again.html"]
        print(f"report for a run of {load(run).outcome.plan.duration_s:.0f} s: {run.name}")
        print(f"  written in {median(write, given.rounds):.3f} s")
        asked_s = median(lambda: subprocess.run(command, check=True, stdout=subprocess.DEVNULL), given.rounds)
        print(f"  mcast report took {asked_s:.3f} s; {(folder / 'one.html').stat().st_size / 1e3:.0f} kB")
        results = tuple(many(given.results, given.failed))
        began_s = time.perf_counter()
        page = render_grid(results, title=f"{len(results)} runs")
        took_s = time.perf_counter() - began_s
        file = folder / "many.html"
        file.write_text(page, encoding="utf-8")
        print(f"{len(results)} results, {given.failed} of which failed")
        print(f"  written in {took_s:.3f} s; {file.stat().st_size / 1e6:.2f} MB")
        driver = browser()
        try:
            print(f"  opened in {median(lambda: opened(driver, file), given.rounds):.3f} s")
            print(f"  details shown in {median(lambda: detailed(driver), given.rounds):.3f} s")
        finally:
            driver.quit()


def opened(driver: webdriver.Chrome, file: Path) -> None:
    """Load the page and wait until it is rendered, which is the second animation frame after loading."""
    driver.get(file.resolve().as_uri())
    driver.execute_async_script("requestAnimationFrame(() => requestAnimationFrame(arguments[0]))")


def detailed(driver: webdriver.Chrome) -> None:
    """Open the details of the first failure, and close them again."""
    button = driver.find_element(By.CSS_SELECTOR, "button[data-row]")
    button.click()
    WebDriverWait(driver, LIMIT_S, poll_frequency=0.01).until(
        lambda _: driver.find_elements(By.CSS_SELECTOR, ".details pre")
    )
    button.click()


if __name__ == "__main__":
    main()
