"""The secret filter for all outputs: archives, reports, scenarios, run folders and replicas.

Text that is parsed later keeps its names, numbers, syntax and line numbers. ``redact_file`` filters a file,
``redact_log`` a log, and ``redact_output``, ``redact_links`` and ``redact_rules`` the output of a command.
``redact_journal`` is the stricter filter for the messages of arbitrary programs.
Text that is only displayed passes through ``redact``, which applies the same rules and also hides anything
doubtful. Never compare redacted text to find out whether the input has changed.
"""

from .files import FILE_FORMATS, redact_file
from .journal import redact_journal
from .keys import remove_private_keys
from .keywords import HIDDEN
from .lines import redact, redact_command, redact_lines
from .outputs import has_hidden_payload, redact_links, redact_log, redact_output, redact_rules
from .settings import redact_settings

__all__ = [
    "FILE_FORMATS",
    "HIDDEN",
    "has_hidden_payload",
    "redact",
    "redact_command",
    "redact_file",
    "redact_journal",
    "redact_lines",
    "redact_links",
    "redact_log",
    "redact_output",
    "redact_rules",
    "redact_settings",
    "remove_private_keys",
]
