"""Convert scenarios to plain data, compare such data, and format it as YAML."""

from typing import Any

import yaml

from ..scenario.loader import LoadedVariant
from ..scenario.profiles import is_file
from ..scenario.source import Data, to_data
from ..scenario.source.reader import resolve

Section = dict[str, Any]
CITATIONS = frozenset({"line", "lines"})
"""The keys that cite the input. They have no effect on a run."""


class BlockList(list[Data]):
    """A list that is written with one item per line."""


class OneLine(dict[str, Data]):
    """A mapping that is written in flow style, together with its content."""


class _Dumper(yaml.SafeDumper):
    """A YAML dumper that follows the scenario parser's quoting rules and does not use aliases."""

    def ignore_aliases(self, data: object) -> bool:
        """Disable YAML anchors and aliases, so that shared values are written out in full."""
        del data
        return True

    def represent_str(self, data: str) -> yaml.ScalarNode:
        """Represent multi-line text as a block, and quote text that would be parsed as a non-string."""
        style = "|" if "\n" in data else None if resolve(data) == data else '"'
        return self.represent_scalar("tag:yaml.org,2002:str", data, style=style)


# YAML 1.1 reads "on" as a boolean, so PyYAML would quote it. Scenario files are YAML 1.2.
_Dumper.yaml_implicit_resolvers = {
    first: resolvers for first, resolvers in yaml.SafeDumper.yaml_implicit_resolvers.items() if first != "o"
}
_Dumper.add_representer(str, _Dumper.represent_str)
_Dumper.add_representer(
    BlockList, lambda dumper, data: dumper.represent_sequence("tag:yaml.org,2002:seq", data, flow_style=False)
)


_Dumper.add_representer(
    OneLine, lambda dumper, data: dumper.represent_mapping("tag:yaml.org,2002:map", data, flow_style=True)
)


def dump_scenario(scenario: dict[str, Data]) -> str:
    """Format the data of a scenario as YAML."""
    return yaml.dump(scenario, Dumper=_Dumper, sort_keys=False, default_flow_style=None, width=110)


def with_auto_backend(scenario: Section) -> Section:
    """Return a copy of a scenario with ``backend: auto`` after its source, unless it specifies a backend."""
    header = {key: scenario[key] for key in ("scenario", "source") if key in scenario}
    return header | {"backend": "auto"} | scenario


def scenario_sections(variant: LoadedVariant) -> dict[str, Data]:
    """Return the sections of a scenario that a reproduction needs, with absolute profile paths."""
    data = to_data(variant.tree)
    assert isinstance(data, dict)
    network = data["network"]
    assert isinstance(network, dict)
    for section in (network.get("switches"), network.get("bridges")):
        for switch in section.values() if isinstance(section, dict) else ():
            if isinstance(switch, dict) and is_file(profile := str(switch.get("profile"))):
                switch["profile"] = str((variant.file.parent / profile).resolve())
    return {key: data[key] for key in ("seed", "network", "traffic", "assumptions") if key in data}


def without_citations(data: Any) -> Any:
    """Return a copy of a part of a scenario without the keys that cite the input, at any depth."""
    if isinstance(data, dict):
        return type(data)(
            {key: without_citations(item) for key, item in data.items() if key not in CITATIONS}
        )
    if isinstance(data, list):
        return type(data)(map(without_citations, data))
    return data


def variant_changes(old: dict[str, Data], new: dict[str, Data]) -> dict[str, Data]:
    """Return the changes that a variant must list to turn ``old`` into ``new``."""
    changes: dict[str, Data] = {key: None for key in old if key not in new}
    for key, value in new.items():
        before = old.get(key)
        if before != value:
            is_nested = isinstance(before, dict) and isinstance(value, dict)
            changes[key] = variant_changes(before, value) if is_nested else value  # type: ignore[arg-type]
    return changes
