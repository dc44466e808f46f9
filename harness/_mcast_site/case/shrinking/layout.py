"""Remove the repetitions from a scenario, without changing what it runs."""

from collections.abc import Collection, Iterator, Sequence

from _mcast.testing.scenario_data import Section, without_citations
from _mcast.text import count, join_names
from _mcast_site.model.firewall import without_counters
from ..regression import without_empty


def without_repetitions(sections: Section) -> Section:
    """Return a copy without citations, packet counters, and repeated assumptions or Linux states."""
    assumptions = sections.get("assumptions", ())
    short: Section = without_citations(sections)
    short["assumptions"] = _merged_assumptions(assumptions, short["network"]["nodes"])
    for state in short.get("linux_states", {}).values():
        for command in state.get("commands", ()):
            if isinstance(command, dict):
                command["input"] = "\n".join(map(without_counters, command["input"].split("\n")))
    short["linux_states"] = _share_states(short)
    return {key: value for key, value in short.items() if value not in ([], {})}


def linux_steps(sections: Section) -> Iterator[Section]:
    """Yield the ``linux`` sections with which the timelines and the variants change a host."""
    variants = sections["variants"].values()
    owners: list[Section] = list(sections.get("timeline", ()))
    for variant in variants:
        owners += variant.get("timeline", ())
        owners += variant.get("network", {}).get("nodes", {}).values()
    return (owner["linux"] for owner in owners if owner and "linux" in owner)


def _share_states(sections: Section) -> Section:
    """Make all references to equal states use one name, and return the states that are used."""
    states = sections.get("linux_states", {})
    initial = [node["linux"] for node in sections["network"]["nodes"].values() if "linux" in node]
    used: Section = {}
    for user in (*initial, *linux_steps(sections)):
        for index, name in enumerate(user.get("state", ())):
            first_name = next((other for other, state in used.items() if state == states[name]), name)
            used[first_name] = states[name]
            user["state"][index] = first_name
    return used


def _merged_assumptions(entries: Sequence[Section], nodes: Collection[str]) -> list[Section]:
    """Keep the first of the assumptions that differ only in their node and place, and name the others."""
    groups: dict[str, dict[str, Section]] = {}
    for entry in entries:
        words = entry["reason"].replace(",", " ").split()
        node = next((word for word in words if word in nodes), "")
        pattern = [word for word in words if word != node]
        key = repr(entry | {"file": "", "line": 0, "reason": pattern})
        place = f"{entry['file']}:{entry['line']}" if entry.get("line") else entry["file"]
        groups.setdefault(key, {}).setdefault(node or place, entry)
    merged = []
    for group in groups.values():
        first, *others = group
        entry = without_empty(group[first])
        if others:
            are_nodes = all(other in nodes for other in others)
            subject = f"for {join_names(others)}" if are_nodes else f"in {count(len(others), 'other place')}"
            entry["reason"] += f" (likewise {subject})"
        merged.append(entry)
    return merged
