"""Read and write corosync.conf as nested dictionaries."""

from typing import Any

Section = dict[str, Any]
_REPEATED = ("node", "interface")
"""The sections that are stored as lists."""


def parse(text: str) -> Section:
    stack: list[Section] = [{}]
    for line in map(str.strip, text.splitlines()):
        if not line or line.startswith("#"):
            continue
        if line.endswith("{"):
            name, section = line[:-1].strip(), {}
            if name in _REPEATED:
                stack[-1].setdefault(name, []).append(section)
            else:
                stack[-1][name] = section
            stack.append(section)
        elif line == "}":
            if len(stack) > 1:
                stack.pop()
        else:
            key, _, value = line.partition(":")
            stack[-1][key.strip()] = value.strip()
    return stack[0]


def render(section: Section, indent: str = "") -> str:
    """Return the text with sorted keys, as Proxmox VE writes it."""
    text = ""
    for key, value in sorted(section.items()):
        if isinstance(value, str):
            text += f"{indent}{key}: {value}\n"
            continue
        for child in value if isinstance(value, list) else [value]:
            text += f"{indent}{key} {{\n{render(child, indent + '  ')}{indent}}}\n"
            if not indent:
                text += "\n"
    return text


def version(text: str) -> int:
    """Return the value of config_version, or 0 if there is none."""
    return int(parse(text).get("totem", {}).get("config_version", 0))


def nodes(config: Section) -> list[Section]:
    return config.get("nodelist", {}).get("node", [])
