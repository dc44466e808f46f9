"""The allowlist for a corosync.conf that comes from an untrusted source and is run by root.

Other settings can write files, load keys, open a watchdog, run programs or change the host's scheduler.
"""

import re
from collections.abc import Iterator

from _mcast.config.corosync_keys import HEADER, Trait, has_trait, key_names

LAB_SETTINGS = {
    "logging": {"to_stderr": "yes", "to_syslog": "no", "to_logfile": "no", "blackbox": "off"},
    "system": {"sched_rr": "no", "move_to_root_cgroup": "no", "allow_knet_handle_fallback": "yes"},
}
"""The settings that keep corosync from affecting the host. These keys must not have other values."""

_DEVICE_SECTIONS = ("quorum.device", "quorum.device.net")
"""The sections of a quorum device whose keys are safe. The heuristics, which run commands, are not listed."""
_PRINTABLE = re.compile(r"[\t -~]*")


def classify_lines(text: str) -> Iterator[tuple[int, str, bool]]:
    """Yield the number and dotted name of each line that is not a comment, and whether the line is allowed.

    The name of a closing brace is that of its section. As in corosync's exec/coroparse.c, any line with an
    opening brace starts a section, and any other line with a colon sets a key.
    """
    opened: list[tuple[str, bool]] = []
    for number, line in enumerate(text.split("\n"), 1):
        content = line.removesuffix("\r").strip(" \t")
        if not content or content.startswith("#"):
            continue
        section, in_allowed = opened[-1] if opened else ("", True)
        key, separator, value = content.partition("{" if "{" in content else ":")
        key = key.rstrip(" \t:")
        name = f"{section}.{key}" if section else key
        is_plain = in_allowed and "." not in key and _PRINTABLE.fullmatch(content) is not None
        if separator == "{":
            is_safe = name in _DEVICE_SECTIONS or has_trait(name, HEADER, Trait.SAFE)
            opened.append((name[:255], is_plain and is_safe and not value))
            yield number, *opened[-1]
        elif separator:
            yield number, name, is_plain and _is_safe_setting(section, key, value.strip())
        elif content == "}" and opened:
            yield number, *opened.pop()
        else:
            yield number, name, False


def _is_safe_setting(section: str, key: str, value: str) -> bool:
    if section in _DEVICE_SECTIONS:
        return key in key_names(section)
    return LAB_SETTINGS.get(section, {}).get(key) == value or has_trait(section, key, Trait.SAFE)


def has_quorum_device(text: str) -> bool:
    """Return whether a corosync.conf selects a model for a quorum device."""
    return any(name == "quorum.device.model" for _, name, _ in classify_lines(text))


def unsafe_lines(text: str) -> tuple[tuple[int, str], ...]:
    """Return the number and dotted name of each line that is not on the allowlist or has invalid syntax."""
    return tuple((number, name) for number, name, is_allowed in classify_lines(text) if not is_allowed)
