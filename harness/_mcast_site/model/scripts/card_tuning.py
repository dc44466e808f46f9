"""Recognise the ethtool commands that affect only the performance or the power use of a card."""

from __future__ import annotations

import re
from collections.abc import Sequence

_TUNING_OPTION = re.compile(r"-[ACGLX]|--(?:pause|coalesce|rxfh|set-(?:ring|channels|rxfh-indir|eee))")
_OFFLOAD = re.compile(
    r"[rt]x(?:vlan)?|sg|tso|ufo|gso|gro|lro|rxhash|rx-[gl]ro[\w-]*|[\w-]*(?:checksum|segmentation|scatter)[\w-]*"
)
"""Matches the features that only move work to the card. Other features can filter or loop frames."""


def tunes_card(words: Sequence[str]) -> bool:
    """Return whether a command tunes a card. The link may still go down briefly when a value changes."""
    if words[0].rpartition("/")[2] != "ethtool" or ">" in words:
        return False
    match words[1:]:
        case ["-K" | "--features" | "--offload", _, *settings]:
            is_valid = len(settings) % 2 == 0 and set(settings[1::2]) <= {"on", "off"}
            return is_valid and all(_OFFLOAD.fullmatch(feature) for feature in settings[::2])
        case ["-s" | "--change", _, *settings]:
            return set(settings[::2]) <= {"wol", "msglvl"}
        case [option, _, _, *_]:
            return _TUNING_OPTION.fullmatch(option) is not None
        case _:
            return False
