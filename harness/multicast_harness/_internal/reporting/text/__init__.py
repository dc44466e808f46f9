"""Run reports, as text for the terminal and as JSON data."""

from multicast_harness._internal.reporting.text.data import as_json, explanation_data
from multicast_harness._internal.reporting.text.terminal import render, summary_line

__all__ = ["as_json", "explanation_data", "render", "summary_line"]
