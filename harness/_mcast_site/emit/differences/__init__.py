"""Writes the commands that turn one version of a switch's configuration into another, and their undo.

Each platform family has a dialect, which compares the two versions and enters commands into a ticket editor
until they agree. The finished commands are then replayed in a new editor. They are returned only if the
result equals the intended version, both line by line and for the parser. No device is contacted.
"""

from .checks import Check, list_checks
from .model import ALL_LINKS, Script
from .verification import Applied, apply_commands, intermediate_configurations, verify_commands
from .versions import parse_text, supports
from .writer import (
    SwitchChange,
    alternative_scripts,
    confirmation,
    made_tentative,
    settings_differ,
    tentative_closing,
    tentative_minutes,
    write_change,
)

__all__ = [
    "ALL_LINKS",
    "Applied",
    "Check",
    "Script",
    "SwitchChange",
    "alternative_scripts",
    "apply_commands",
    "confirmation",
    "intermediate_configurations",
    "list_checks",
    "made_tentative",
    "parse_text",
    "settings_differ",
    "supports",
    "tentative_closing",
    "tentative_minutes",
    "verify_commands",
    "write_change",
]
