"""The guest's part of ``python -m benchmarks.agreement.runbook_lab``."""

from pathlib import Path

from benchmarks.agreement.runbook_lab import system
from benchmarks.agreement.runbook_lab.site import Site


def run_scripts(folder: str, stack: str, scripts: list[list[str]]) -> None:
    """Start a site, and paste each script on its device."""
    site = Site(Path(folder), stack, [Path(folder)])
    system.wait_until(site.is_whole, 60)
    for device, text in scripts:
        site.paste(device, text)
    site.save_logs()
