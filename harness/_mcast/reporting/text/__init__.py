"""Run reports, as text for the terminal and as JSON data."""

from .data import as_json, explanation_data
from .terminal import render, summary_line

__all__ = ["as_json", "explanation_data", "render", "summary_line"]
