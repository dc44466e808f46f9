"""Reduces a corosync.conf or cluster.conf file to the settings that a scenario needs.

Secrets and comments are removed. Every setting that can affect membership or quorum is kept, including
unknown settings, because the planner reports the settings that it ignores. A value is copied only if its key
is known or the value is a number, a boolean or an address.
"""

import re
from collections.abc import Iterator
from functools import lru_cache
from html import escape
from pathlib import Path

from _mcast.config.corosync_keys import ANY, CMAN_ROOT, Trait, has_trait, key_names
from _mcast.errors import ScenarioError
from _mcast.secrets import HIDDEN, redact
from .cluster_conf import Element, elements
from .read import normalise
from .sections import ConfigEntry, Section, parse

_FILE = Path("cluster")
_HARMLESS_VALUE = re.compile(
    r"-?\d{1,10}|yes|no|on|off|true|false|\d+(?:\.\d+){3}(?:/\d+)?|[0-9a-f]{0,4}(?::[0-9a-f]{0,4}){2,7}|",
    re.IGNORECASE,
)
_NAME = re.compile(r"[\w.-]+")


@lru_cache(maxsize=16)  # A draft is formatted several times.
def without_secrets(text: str, omit: tuple[str, ...] = ()) -> str:
    """Return an equivalent cluster configuration that contains no secrets.

    ``omit`` lists further keys to remove from a corosync.conf. Return an empty string if the configuration is
    XML that cannot be parsed.
    """
    text, is_xml = normalise(text)
    if not is_xml:
        return format_sections(parse(text, _FILE, []), omit)
    try:
        root = elements(text, _FILE)
    except ScenarioError:
        return ""
    return format_elements(root)


def format_elements(root: Element) -> str:
    """Format a parsed cluster.conf without its secrets."""
    return "\n".join(_element_lines(root, CMAN_ROOT, ""))


def format_sections(root: Section, omit: tuple[str, ...] = ()) -> str:
    """Format a parsed corosync.conf without its secrets, and without the keys in ``omit``."""
    return "\n".join(_section_lines(root, "", "", omit))


def _section_lines(section: Section, path: str, indent: str, omit: tuple[str, ...]) -> Iterator[str]:
    children: list[ConfigEntry | Section] = [*section.entries, *section.sections]
    for child in sorted(children, key=lambda child: child.line):
        if isinstance(child, Section):
            child_path = f"{path}.{child.name}" if path else child.name
            if not has_trait(child_path, ANY, Trait.SECRET):
                yield f"{indent}{child.name if _NAME.fullmatch(child.name) else HIDDEN} {{"
                yield from _section_lines(child, child_path, f"{indent}  ", omit)
                yield f"{indent}}}"
        elif _NAME.fullmatch(child.key) and child.key not in omit:
            yield f"{indent}{child.key}: {_value(path, child.key, child.value)}".rstrip()


def _element_lines(element: Element, path: str, indent: str) -> Iterator[str]:
    attributes = "".join(
        f' {key}="{escape(_value(path, key, value).replace(HIDDEN, "hidden"))}"'
        for key, value in element.attributes.items()
    )
    children = [
        child for child in element.children if not has_trait(f"{path}.{child.name}", ANY, Trait.SECRET)
    ]
    yield f"{indent}<{element.name}{attributes}{'>' if children else '/>'}"
    for child in children:
        yield from _element_lines(child, f"{path}.{child.name}", f"{indent}  ")
    if children:
        yield f"{indent}</{element.name}>"


def _value(section: str, key: str, value: str) -> str:
    if key in key_names(section):
        return HIDDEN if has_trait(section, key, Trait.SECRET) else value
    is_secret = redact(f"{key}: value") != f"{key}: value"
    return value if _HARMLESS_VALUE.fullmatch(value) and not is_secret else HIDDEN
