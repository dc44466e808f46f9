"""Creates the copy of a scenario file for a run folder, with secrets removed from embedded cluster
configurations.

Run folders are uploaded by CI and attached to tickets. A cluster.conf contains the passwords of fence devices
and a corosync.conf can contain the cluster's key. The copy keeps only the values that describe the corosync
ring, so it still loads and produces the same plan.
"""

import re
from pathlib import Path

from _mcast.scenario.source.decoding import decode, normalise_pasted_text
lazy from .scenario_redaction import redact_scenario

_MAY_EMBED = re.compile(r"""config["']?\s*:|<cluster\b|<fence|(?:programs|linux|linux_states)["']?\s*:""")
_OMITTED = b"# The scenario was not copied, because its secrets could not be removed.\n"


def scenario_copy(file: Path) -> bytes:
    """Return the copy of a scenario file that is stored in the run folder. Raises OSError.

    Secrets are removed from any embedded cluster configuration, from programs and from the files of hosts.
    A scenario without these is copied byte for byte.
    """
    original = file.read_bytes()
    text = normalise_pasted_text(decode(original, "replace").replace("\r\n", "\n"))
    if _MAY_EMBED.search(text) is None:
        return original
    copy = redact_scenario(text)
    if copy is None:
        return _OMITTED
    return original if copy == text else copy.encode()
