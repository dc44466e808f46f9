"""Generate the images in docs/images from the examples in the documentation. Run by ``make images``.

The runs use the model, so no lab is needed. The screenshots of the HTML reports require Chromium.
"""

import io
import os
import re
import shutil
import subprocess
import sys
import tempfile
from pathlib import Path

from rich.console import Console

from _mcast.analysis.observations.record import read
from _mcast.analysis.verdicts.judge import judge
from _mcast.engine.runner import plan_file
from _mcast.engine.runner.folder import PLAN
from _mcast.errors import ExitCode
from _mcast.reporting.timeline.builder import build_timeline
from _mcast.reporting.tui.screen import Frame
from _mcast.reporting.tui.snapshot import Ports

ROOT = Path(__file__).resolve().parents[2]
IMAGES = ROOT / "docs" / "images"
MAX_PNG_BYTES = 200_000
TIMEOUT_S = 180


def save_example(page: str, index: int, file: Path) -> None:
    """Save one of a page's YAML blocks as a scenario file."""
    text = (ROOT / page).read_text(encoding="utf-8")
    file.write_text(re.findall(r"^```yaml\n(.*?)^```$", text, re.DOTALL | re.MULTILINE)[index], "utf-8")


def run(folder: Path, *command: str, expected: int = 0) -> None:
    """Run a command in a folder, and exit with its output if it returns an unexpected exit code."""
    done = subprocess.run(  # noqa: S603  the commands are defined in this file
        command, cwd=folder, capture_output=True, text=True, timeout=TIMEOUT_S, check=False
    )
    if done.returncode != expected:
        sys.exit(f"{' '.join(command)} exited with code {done.returncode}:\n{done.stdout}{done.stderr}")


def mcast(folder: Path, *arguments: str, expected: ExitCode = ExitCode.PASSED) -> None:
    """Run the ``mcast`` command of the current environment."""
    run(folder, str(Path(sys.executable).with_name("mcast")), *arguments, expected=expected)


def screenshot_page(browser: str, page: Path, height: int, image: Path) -> None:
    """Save the top of an HTML report as a PNG file."""
    run(
        page.parent,
        browser,
        "--headless",
        *(["--no-sandbox"] if os.geteuid() == 0 else []),  # Chromium requires this option as root.
        "--disable-background-networking",
        "--hide-scrollbars",
        f"--window-size=1100,{height}",
        f"--user-data-dir={page.parent / 'browser'}",
        "--screenshot=report.png",
        page.as_uri(),
    )
    png = (page.parent / "report.png").read_bytes()
    if len(png) > MAX_PNG_BYTES:
        sys.exit(
            f"the screenshot has {len(png)} bytes, but the limit is {MAX_PNG_BYTES}; reduce the window size"
        )
    image.write_bytes(png)


def screenshot_watch(run_folder: Path, at_s: float, image: Path) -> None:
    """Save the screen of ``mcast watch``, paused at the given time, as an SVG file."""
    plan, records = plan_file.load(run_folder / PLAN), read(run_folder)
    timeline = build_timeline(plan, records, judge(plan, records))
    console = Console(file=io.StringIO(), record=True, width=110, height=24, color_system="truecolor")
    console.print(Frame(story=timeline, ports=Ports(plan), at_s=at_s, pace=0.0, live=False))
    svg = console.export_svg(title="mcast watch", unique_id="watch")
    # Remove the links to web fonts, so that viewing the image makes no network requests.
    svg = re.sub(r"@font-face \{.*?\}", "", svg, flags=re.DOTALL)
    image.write_text("".join(f"{line.rstrip()}\n" for line in svg.splitlines() if line.strip()), "utf-8")


def screenshot_readme_failure(browser: str, folder: Path, image: Path) -> None:
    """Run the commands of the README's failing test, and save the top of its report."""
    readme = (ROOT / "README.md").read_text(encoding="utf-8")
    edit, test = re.findall(r"^ {4}\$ (.* failing\.scenario\.yaml.*)$", readme, re.MULTILINE)
    run(folder, "sh", "-c", edit)
    run(folder, sys.executable, "-m", *test.split(), expected=ExitCode.FAILED)
    screenshot_page(browser, folder / "report.html", 860, image)


def main() -> None:
    """Generate all images."""
    browser = shutil.which("chromium") or shutil.which("chromium-browser") or shutil.which("google-chrome")
    if browser is None:
        sys.exit("Chromium is required for the screenshot of the HTML report; install the chromium package")
    with tempfile.TemporaryDirectory() as name:
        folder = Path(name)
        save_example("README.md", 0, folder / "mine.scenario.yaml")
        save_example("docs/guides/reports.md", 0, folder / "failing.scenario.yaml")
        save_example("docs/guides/tutorial.md", 1, folder / "site.scenario.yaml")
        mcast(folder, "draw", "mine.scenario.yaml", "-o", str(IMAGES / "first-scenario.svg"))
        mcast(folder, "draw", "site.scenario.yaml::vlan-missing", "-o", str(IMAGES / "tutorial.svg"))
        failing = "failing.scenario.yaml::as-shipped"
        mcast(folder, "run", "--backend", "model", failing, expected=ExitCode.FAILED)
        run_folder = folder / ".harness" / "failing-as-shipped-model-1"
        mcast(run_folder, "report", ".", "-o", "report.html")
        screenshot_page(browser, run_folder / "report.html", 1200, IMAGES / "report.png")
        screenshot_watch(run_folder, 280.0, IMAGES / "watch.svg")
        screenshot_readme_failure(browser, folder, IMAGES / "failure.png")
        inputs = map(str, sorted((ROOT / "examples" / "support-case").iterdir()))
        mcast(folder, "diagnose", *inputs, "--html", "case.html", expected=ExitCode.FAILED)
        screenshot_page(browser, folder / "case.html", 1280, IMAGES / "case.png")
        readme_inputs = ("examples/querier/old", "examples/querier/omping.txt")
        mcast(folder, "diagnose", *readme_inputs, "--html", "querier.html", expected=ExitCode.FAILED)
        screenshot_page(browser, folder / "querier.html", 760, IMAGES / "querier.png")


if __name__ == "__main__":
    main()
