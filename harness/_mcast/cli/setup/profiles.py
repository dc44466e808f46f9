"""``mcast profiles``: show each platform's defaults, their sources, and whether they are verified.

This command only displays profile data. A name is either a bundled profile or the path of a custom profile.
"""

import json
from collections.abc import Iterator, Sequence
from pathlib import Path
from textwrap import wrap

import click

from _mcast.errors import ExitCode
from _mcast.platform_names import resolve_platform
from _mcast.scenario import profiles
from _mcast.scenario.profiles import Profile
from _mcast.scenario.profiles.loader import FOLDER, OPTIONAL, QUERIER
from _mcast.scenario.profiles.model import GROUP_LIMITS, TIMEOUTS, Value
from _mcast.scenario.source.decoding import decode
from _mcast.scenario.source.duration import text as duration_text
from ..shared import common

_EXAMPLES = f"""Show how each platform handles multicast by default.

Without NAME, the command prints one line per profile. With NAME, it prints every value with its source, and
shows whether the value is verified, unverified or inherited from another profile. NAME is a profile name, or
the path of a custom profile (ending in {profiles.SUFFIX}).

\b
Examples:
  mcast profiles
  mcast profiles juniper-ex
  mcast profiles ./my{profiles.SUFFIX}
  mcast profiles juniper-ex --yaml >my{profiles.SUFFIX}     copy a profile, then change its name to "my"
  mcast profiles --json | jq '.[] | select(.class == "C") | .name'
"""

_WIDTH = 110
_IN_TABLE = ("snooping", "querier", "unregistered", "flood_until", "membership_interval")
_HEADINGS = (
    "name",
    "class",
    "snooping",
    "querier",
    "unregistered",
    "flood until",
    "membership",
    "verified",
    "not verified",
    "inherited",
    "platform",
)
_SECTION = "querier_defaults."
_GROUPS = {
    "features enabled by default": ("snooping", "mld_snooping", "querier"),
    "groups without members": ("unregistered", "flood_until", "floods_link_groups"),
    "members": (
        "membership_interval",
        "last_member_interval",
        "last_member_count",
        "fast_leave",
        "newest_version",
        "source_filtering",
        "any_source_in_ssm",
        "lookup",
        "most_groups",
        "most_groups_per_port",
        "above_most_groups",
        "checks",
    ),
    "router ports": ("router_port_interval", "learn_router_from_zero", "learn_router_from_pim"),
    "forwarding of membership reports": ("relay_reports_to", "relay_records_to", "report_suppression"),
    "spanning tree topology changes": ("on_topology_change", "topology_change_queries"),
    "conditions that disable the built-in querier": (
        "querier_needs_address",
        "querier_yields_to_router_port",
    ),
    "source address of the built-in querier": ("queries_from_zero",),
    "built-in querier settings (querier_defaults)": tuple(f"{_SECTION}{name}" for name in QUERIER),
}
"""The settings of a switch profile in display order, grouped by heading."""
_STATUS_LEGEND = """\
verified: documented in a source, or measured. not verified: based on general knowledge, or assumed.
inherited: no source was consulted for this platform, so the value comes from another profile."""
_LOCAL = "Groups in 224.0.0.x are flooded to every port in all profiles (RFC 4541 section 2.1.2 (2))."
_TABLE_NOTES = f"""\
flood until: the switch floods all multicast until it has learned this.
The verified, not verified and inherited columns show the number of values with each status.
{_STATUS_LEGEND}
{_LOCAL}"""


@click.command(name="profiles", help=_EXAMPLES)
@click.argument("name", metavar="[NAME]", required=False)
@common.json_option(help="Print a JSON list, or a JSON object if NAME is given.")
@click.option(
    "--yaml",
    "wants_yaml",
    is_flag=True,
    help="Print the YAML file of NAME, as a template for a custom profile.",
)
def command(name: str | None, wants_json: bool, wants_yaml: bool) -> ExitCode:
    """Show all switch profiles, or only the named profile."""
    if wants_yaml:
        if name is None or wants_json:
            raise click.UsageError("--yaml requires a profile NAME and cannot be combined with --json")
        shipped = FOLDER / f"{load_profile(name).name}.yaml"
        file = Path(name) if profiles.is_file(name) else shipped
        click.echo(decode(file.read_bytes()).replace("\r\n", "\n"), nl=False)
        return ExitCode.PASSED
    if name is None:
        found = [profiles.load(profile_name) for profile_name in profiles.names()]
        output = (
            json.dumps([_as_json(profile) for profile in found], indent=2) if wants_json else _table(found)
        )
    else:
        profile = load_profile(name)
        output = json.dumps(_as_json(profile), indent=2) if wants_json else "\n".join(_described(profile))
    click.echo(output)
    return ExitCode.PASSED


def load_profile(name: str) -> Profile:
    """Load a profile by name or from a custom file. Raises UsageError or ScenarioError."""
    if profiles.is_file(name):
        return profiles.read_profile(Path(name))
    if message := profiles.renamed(name):
        click.echo(f"warning: {message}", err=True)
    try:
        return profiles.load(resolve_platform(name, profiles.names()))
    except ValueError as error:
        raise click.UsageError(str(error)) from error


def _shown(profile: Profile, setting: str) -> str:
    return describe_value(setting, profile.value_of(setting))


def describe_value(setting: str, value: Value) -> str:
    """Describe a setting's value for display, for example ``on``, ``260 s`` or ``for ever``."""
    match value:
        case bool():
            return "on" if value else "off"
        case float():
            return "for ever" if value == 0 and setting in TIMEOUTS else duration_text(value)
        case tuple():
            return ", ".join(value) or "none"
        case 0 if setting in GROUP_LIMITS:
            return "no limit"
        case _:
            return str(value)


def _table(found: Sequence[Profile]) -> str:
    rows = [_HEADINGS, *(_row(profile) for profile in found)]
    widths = [max(map(len, column)) for column in zip(*rows, strict=True)]
    lines = ["  ".join(map(str.ljust, row, widths, strict=True)).rstrip() for row in rows]
    return "\n".join((*lines, "", _TABLE_NOTES))


def _row(profile: Profile) -> tuple[str, ...]:
    values = (_shown(profile, setting) for setting in _IN_TABLE)
    verified = len(profile.provenance) - len(profile.doubts())
    counts = map(str, (verified, len(profile.unverified()), len(profile.inherited())))
    return (profile.name, profile.behaviour_class.value, *values, *counts, profile.title)


def _described(profile: Profile) -> Iterator[str]:
    yield f"{profile.name}: {profile.title}"
    yield f"vendor {profile.vendor}, class {profile.behaviour_class.value}, {profile.data_plane.words}"
    yield ""
    yield from wrap(profile.about, _WIDTH)
    yield ""
    sources: list[str] = []
    for heading, settings in _GROUPS.items():
        yield heading
        yield from (f"  {line}" for line in _lines(profile, settings, sources))
        yield ""
    for number, source in enumerate(sources, 1):
        yield from wrap(f"[{number}] {source}", _WIDTH, subsequent_indent="    ")
    yield _STATUS_LEGEND
    yield _LOCAL


def _lines(profile: Profile, settings: Sequence[str], sources: list[str]) -> Iterator[str]:
    """Yield one output line for each of the given switch profile settings.

    The source citation of each value is appended to ``sources``, unless the value is inherited from another
    profile or the citation is already listed.
    """
    widest = max(len(setting.removeprefix(_SECTION)) for group in _GROUPS.values() for setting in group)
    written = {origin.setting for origin in profile.provenance}
    for setting in settings:
        if setting in OPTIONAL and setting not in written:
            continue
        origin = profile.source_of(setting)
        if not origin.inherited_from and origin.source not in sources:
            sources.append(origin.source)
        number = "" if origin.inherited_from else f"[{sources.index(origin.source) + 1}]"
        value, fixed = _shown(profile, setting), "  fixed" if origin.fixed else ""
        yield (
            f"{setting.removeprefix(_SECTION):{widest}}  {value:12}  "
            f"{number:4}  {origin.verification_status}{fixed}"
        )


def _as_json(profile: Profile) -> dict[str, object]:
    """Return a profile as JSON data. Times are in seconds, as indicated by ``unit``."""
    settings = {
        origin.setting: {
            "value": profile.value_of(origin.setting),
            "unit": "s" if isinstance(profile.value_of(origin.setting), float) else None,
            "source": origin.source,
            "verified": origin.verified,
            **({"fixed": True} if origin.fixed else {}),
            **({"measured": origin.measured} if origin.measured else {}),
            **({"inherited_from": origin.inherited_from} if origin.inherited_from else {}),
        }
        for origin in profile.provenance
    }
    return {
        "name": profile.name,
        "title": profile.title,
        "vendor": profile.vendor,
        "class": profile.behaviour_class.value,
        "data_plane": profile.data_plane.value,
        "about": profile.about,
        "settings": settings,
    }
