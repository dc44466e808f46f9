"""Finds the link-layer rules that cannot apply to the host's own traffic.

The bridge table of proxmox-firewall exists whenever that firewall is enabled. Its base chains select the
chains of a guest through verdict maps whose keys are the guest's interfaces.
"""

import re
from collections.abc import Sequence

GUEST_MATCH = re.compile(r'(?<!! )(?<!\S)(?:-[io]|[io]ifname) "?(?:tap|veth|vnet|fw(?:br|pr|ln))[\d+*]')
"""Matches a condition of ebtables or nft that limits a rule to the interface of a guest."""
_TABLE = "table bridge proxmox-firewall-guests "
_OBJECT = re.compile(r"\s*(?:chain|map|set) (\S+) \{")
_GUEST_ELEMENT = re.compile(r'"(?:tap|veth)\d+i\d+" : (?:jump|goto) [\w/-]+')
_REFERENCE = re.compile(r"(?:\b(?:jump|goto) |\bvmap @)([\w/.-]+)")


def guest_chain_lines(lines: Sequence[str]) -> set[int]:
    """Return the indexes of the lines in an nft listing that only the frames of guests can reach."""
    objects: dict[str, list[int]] = {}
    reached: list[str] = []
    is_inside, name = False, ""
    for index, line in enumerate(lines):
        if line.startswith("table "):
            is_inside, name = line.startswith(_TABLE), ""
        elif is_inside:
            name = start[1] if (start := _OBJECT.match(line)) else name
            objects.setdefault(name, []).append(index)
            if " hook " in line:
                reached.append(name)
    for name in reached:  # The list grows until it contains every object that a base chain refers to.
        for index in objects.pop(name, ()):
            reached += _REFERENCE.findall(_GUEST_ELEMENT.sub("", lines[index]))
    return {index for indexes in objects.values() for index in indexes}
