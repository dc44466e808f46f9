"""The facts about a site that its files do not contain, and that the user specifies as options."""

from __future__ import annotations

from dataclasses import dataclass, fields

NO_FENCING = "none"
MULTICAST_WORKS, MULTICAST_LOST = "works", "lost"
MULTICAST_STATES = (MULTICAST_WORKS, MULTICAST_LOST)
FLAGS = {
    "platform": "--platform",
    "network_tool": "--network-tool",
    "vlan": "--vlan",
    "profile": "--profile",
    "fencing": "--fencing",
    "flows": "--flow",
    "ignore_needs": "--ignore-need",
    "image": "--image",
    "multicast": "--multicast",
}
"""The command-line flag of each option. The keys are also the parameter names of the Python API."""


@dataclass(frozen=True, slots=True, kw_only=True)
class SiteOptions:
    """The site options, as the user has written them. An empty value leaves the fact to detection.

    ``vlan`` is the cluster's VLAN. ``profile`` lists measured profiles as ``[SWITCH=]FILE``. ``fencing`` is a
    policy or ``NO_FENCING``. ``flows`` adds needs, and ``ignore_needs`` names the needs to leave out.
    ``image`` is the source of the image from which labs run corosync, with an absolute path.
    ``multicast`` is one of ``MULTICAST_STATES``, and states whether the cluster's multicast arrives today.
    """

    platform: str = ""
    network_tool: str = ""
    vlan: int | None = None
    profile: tuple[str, ...] = ()
    fencing: str | None = None
    flows: tuple[str, ...] = ()
    ignore_needs: tuple[str, ...] = ()
    image: str = ""
    multicast: str | None = None

    @property
    def specified(self) -> list[str]:
        """The names of the options that have a value."""
        return [option.name for option in fields(self) if getattr(self, option.name)]

    def arguments(self, name: str) -> list[str]:
        """Return the command-line arguments that specify one option."""
        value = getattr(self, name)
        arguments = []
        for item in value if isinstance(value, tuple) else (value,):
            arguments += [FLAGS[name], str(item)]
        return arguments


NO_OPTIONS = SiteOptions()
