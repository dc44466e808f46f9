"""Find the hooks in the parsed network configuration of a host."""

from _mcast_site.model.scripts.startup_lines import StartupLine, parse_startup_file
from .read import Configuration


def hooks_by_line(configuration: Configuration | None) -> dict[int, StartupLine]:
    """Return the hooks of a configuration by their line numbers."""
    if configuration is None or "ifupdown" not in configuration.platform.name:
        return {}
    lines = configuration.coverage.lines
    hooks = parse_startup_file("", "\n".join(line.text for line in lines))
    return {lines[hook.number - 1].number: hook for hook in hooks}
