"""Extract the routes of a host from its configuration, whatever the format."""

from __future__ import annotations

import re
from collections import Counter
from collections.abc import Sequence

from multicast_harness._internal.ingest.configs.base.line_coverage import Clause
from multicast_harness._internal.ingest.configs.base.line_rules import Impact
from multicast_harness._internal.ingest.configs.read import Configuration

DEFAULT = "default"
"""The term that counts the default routes."""
_KEYFILE_GATEWAY = re.compile(r"address\w*=[^,]+,(?P<gateway>[\da-f.:]+)")
_DEFAULT_ROUTE = re.compile(r"gateway\d?[ :=]|\bdefault\b|(?:0\.0\.0\.0|::)/0|DEFAULTGW", re.IGNORECASE)
_SEPARATES_ROUTE = re.compile(r"(?:metric|table|vrf)[ :=]+(?!0\b)\w", re.IGNORECASE)
_NO_DEFAULT_ROUTE = re.compile(r"DEFROUTE=\W?no|never-default=true")
_ROUTE_ADDRESS = re.compile(r"(?!0\.0\.0\.0)\b\d+(?:\.\d+){3}(?:/\d+)?|\b[\da-f]{1,4}:[\da-f]*:[\da-f:/]*")


def route_terms(configuration: Configuration) -> Counter[str]:
    """Count the destinations and next hops of a host's routes, whatever the syntax of the routes."""
    terms: Counter[str] = Counter()
    # A profile can disable only its own default route, for one address family.
    defaults_by_profile: Counter[tuple[str, ...]] = Counter()
    profiles_without_default = set()
    section = ""
    for line in configuration.ledger.lines:
        text, _, _ = line.text.partition(" #")
        if text.startswith("["):
            section = text
        # In a keyfile, the section names the address family.
        first_interface = configuration.ledger.subjects(line)[:1]
        profile = (section, *first_interface)
        if networkd_terms := _networkd_terms(configuration.ledger.clauses(line)):
            terms.update(networkd_terms)
        elif _NO_DEFAULT_ROUTE.match(text):
            profiles_without_default.add(profile)
        elif match := _KEYFILE_GATEWAY.match(text):
            terms[match["gateway"]] += 1
            defaults_by_profile[profile] += 1
        elif configuration.ledger.change_impact(line) is Impact.ROUTING:
            terms.update(_ROUTE_ADDRESS.findall(text))
            if _DEFAULT_ROUTE.search(text):
                defaults_by_profile[profile] += 1

    for profile, count in defaults_by_profile.items():
        if profile not in profiles_without_default:
            terms[DEFAULT] += count
    return terms


def _networkd_terms(clauses: Sequence[Clause]) -> list[str]:
    """Return the terms for a line that sets a gateway of systemd-networkd, or nothing for any other line."""
    if not clauses or not clauses[0].text.startswith(("Route.Gateway=", "Network.Gateway=")):
        return []
    clause = clauses[0]
    _, _, gateway = clause.text.partition("=")
    destination = clause.context[-1]  # The parser takes the destination from another line.
    if _DEFAULT_ROUTE.search(destination):
        return [f"{DEFAULT} via {gateway}", DEFAULT]
    return [f"{destination} via {gateway}"]


def routed_prefixes(configuration: Configuration) -> list[str]:
    """Return the destinations of a host's routes, except for the default routes."""
    addresses = _ROUTE_ADDRESS.findall(" ".join(route_terms(configuration)))
    return [address for address in addresses if "/" in address]


def count_separated_routes(configuration: Configuration) -> int:
    """Count the lines that give a route a metric, a table or a VRF."""
    return sum(_SEPARATES_ROUTE.search(line.text) is not None for line in configuration.ledger.lines)
