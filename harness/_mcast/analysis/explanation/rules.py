"""Citations for forwarding decisions: an RFC section, or a switch setting and its origin.

A setting that has its profile's default value is attributed to the profile, with a note if the value is
unverified or inherited from another profile. A setting that the scenario changed is attributed to the
scenario.
"""

from _mcast.net.protocols.dialect import Dialect
from _mcast.net.protocols.snooping_config import SnoopingConfig
from _mcast.plan.settings.mld import shares_settings
from _mcast.plan.types.model import PlanSwitch
from _mcast.scenario.profiles import is_file, load

AGEING = {"igmp": "RFC 2236 section 8.4", "mld": "RFC 2710 section 7.4"}
"""The RFC sections that define the Group Membership Interval (IGMP) and the Multicast Listener Interval
(MLD).
"""
ELECTION = {"igmp": "RFC 2236 section 3", "mld": "RFC 2710 section 5"}
REPORTS_TO_ROUTERS = {"igmp": "RFC 4541 section 2.1.1 (1)", "mld": "RFC 4541 section 3"}
NO_ROUTER_AT_ZERO = {"igmp": "RFC 4541 section 2.1.1 (2)", "mld": "RFC 4541 section 3"}
UNKNOWN_MESSAGES = {"igmp": "RFC 4541 section 2.1.1 (3)", "mld": "RFC 4541 section 3"}
MEMBERS_AND_ROUTERS = {"igmp": "RFC 4541 section 2.1.2 (1)", "mld": "RFC 4541 section 3"}
LINK_GROUPS = {"igmp": "RFC 4541 section 2.1.2 (2)", "mld": "RFC 4541 section 3"}
SOURCES = {"igmp": "RFC 9776 section 6.2", "mld": "RFC 9777 section 7.2"}
OLDER_QUERIER = {"igmp": "RFC 9776 section 7.2.1", "mld": "RFC 3810 section 8.2.1"}
"""The RFC sections that require a host to fall back to the oldest protocol version that a querier uses."""
SSM_RANGE = "RFC 4604 section 3"
LEAVES = {"igmp": "RFC 2236 section 3", "mld": "RFC 2710 section 4"}
SET_BY_SCENARIO = "set by the scenario"
HEADERS = {"igmp": "RFC 9776 section 4", "mld": "RFC 9777 section 5"}
QUERIES_OF_MLD = "RFC 9777 section 6.2"
"""The RFC section that specifies which MLD queries a host must drop."""


def setting(switch: PlanSwitch, config: SnoopingConfig, name: str, *fields: str) -> str:
    """Describe the origin of a switch setting: ``profile juniper-ex, unverified``, ``set by the scenario``.

    ``name`` is the setting's key in a profile file. ``fields`` are the configuration and profile fields that
    it controls, and default to ``name``. Profiles have a separate setting for MLD snooping.
    """
    if is_file(switch.profile):
        return f"profile {switch.profile}"
    of_mld = config.dialect is Dialect.MLD and not shares_settings(switch)
    shipped = {"snooping": "mld_snooping"} if of_mld else {}
    try:
        profile = load(switch.profile)
        origin = profile.source_of(shipped.get(name, name))
    except ValueError, KeyError:
        return f"profile {switch.profile}"
    compared = ((field, shipped.get(field, field)) for field in fields or (name,))
    if any(getattr(config, field) != getattr(profile, own) for field, own in compared):
        return SET_BY_SCENARIO
    if origin.inherited_from:
        return f"profile {switch.profile}, {origin.verification_status}"
    return f"profile {switch.profile}" if origin.verified else f"profile {switch.profile}, unverified"


def in_brackets(rule: str) -> str:
    """Format a citation as a suffix, `` [RFC 2236 section 8.4]``.

    Return an empty string for an empty rule.
    """
    return f" [{rule}]" if rule else ""
