"""The secret filter for all outputs: archives, reports, scenarios, run folders and replicas.

Text that is parsed later keeps its names, numbers, syntax and line numbers. ``redact_file`` filters a file,
``redact_log`` a log, and ``redact_output``, ``redact_links`` and ``redact_rules`` the output of a command.
``redact_journal`` is the stricter filter for the messages of arbitrary programs.
``hide_known_secrets`` hides the values of secret environment variables.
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
from .values import hide_known_secrets, remember_secrets

__all__ = [
    "FILE_FORMATS",
    "HIDDEN",
    "has_hidden_payload",
    "hide_known_secrets",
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
    "remember_secrets",
    "remove_private_keys",
]
