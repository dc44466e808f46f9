"""Read a saved or pasted cluster configuration in either format."""

import re
from dataclasses import replace
from functools import lru_cache
from pathlib import Path

from _mcast.config.cluster import ClusterConfig
from _mcast.errors import ScenarioError
from ..source.decoding import decode, normalise_pasted_text
from . import cluster_conf, corosync_conf

MAX_BYTES = 1_000_000
"""The maximum size of a cluster configuration file, in bytes.

The configuration of a 384-node cluster is about a tenth of this size.
"""
_WRONG_ENCODING = "the file is not encoded in UTF-8, or in UTF-16 with a byte order mark; save it as UTF-8"
_XML = re.compile(r"<\?xml\b[^>]*>|<!DOCTYPE\b|<cluster\b")
_TYPOGRAPHIC = str.maketrans({**dict.fromkeys("\u201c\u201d\u201e\u201f\u2033", '"'), "\u2013": "-"})


@lru_cache(maxsize=16)  # Every plan of a scenario parses the same embedded configuration.
def read(data: bytes | str, file: Path) -> ClusterConfig:
    """Parse a configuration. ``file`` is only used in error locations. Raises ScenarioError."""
    if len(data) > MAX_BYTES:
        message = (
            f"the file is larger than {MAX_BYTES:,} bytes, which is too large for a cluster configuration"
        )
        raise ScenarioError.for_file(file, message)
    try:
        text = data if isinstance(data, str) else decode(data)
    except UnicodeDecodeError as error:
        raise ScenarioError.for_file(file, _WRONG_ENCODING) from error
    if "\0" in text:
        raise ScenarioError.for_file(file, _WRONG_ENCODING)
    start = _XML.search(text)
    text, is_xml = normalise(text)
    if not is_xml:
        return corosync_conf.read(text, file)
    declaration = start[0] if start and start[0].startswith("<?") else ""
    return replace(cluster_conf.read(text, file), xml_declaration=declaration)


def normalise(text: str) -> tuple[str, bool]:
    """Remove copy-and-paste artefacts from a cluster configuration, preserving line numbers.

    Return the cleaned text and whether the text is XML.
    """
    text = normalise_pasted_text(text.replace("\r\n", "\n").replace("\r", "\n"))
    xml = _from_first_element(text.translate(_TYPOGRAPHIC))
    return xml or text, bool(xml)


def _from_first_element(text: str) -> str:
    """Blank out the XML declaration of a cluster.conf, and any shell prompt or title that precedes it.

    The removed characters are replaced with spaces. Return "" if the text is not XML.
    """
    start = _XML.search(text)
    if start is None:
        return ""
    end = start.end() if start[0].startswith("<?") else start.start()
    return re.sub(r"[^\n]", " ", text[:end]) + text[end:]
