"""Diagnose a support case from bundles, pasted output and configurations."""

from collections.abc import Callable, Iterable
from dataclasses import replace

from _mcast.api.scenarios import FilePath
from _mcast.errors import ArgumentError
from ..case.run import Case, diagnose_site
from ..ingest.draft.measured_profiles import assign_profiles
from ..ingest.load import load_site
from ..model.flows import parse_flow
from .site_options import as_strings, parse_site_options
lazy from ..replica.lab_corosync import LabCorosync

DEFAULT_WITHIN_S = 15.0
_NEED_PREFIXES = ("tcp:", "udp:")


def diagnose_case(  # noqa: PLR0913  one parameter for each option
    files: Iterable[FilePath] | FilePath,
    *,
    flows: Iterable[str] | str = (),
    within_s: float = DEFAULT_WITHIN_S,
    lab: bool = True,
    lab_within_s: float | None = None,
    platform: str = "",
    network_tool: str = "",
    vlan: int | None = None,
    profile: Iterable[FilePath] | FilePath = (),
    fencing: str | None = None,
    ignore_needs: Iterable[str] | str = (),
    image: str = "",
    multicast: str | None = None,
    on_progress: Callable[[str], None] = lambda _: None,
    on_preliminary: Callable[[Case], None] = lambda _: None,
) -> Case:
    """Find the cause of a fault, reproduce it in the model and search for a fix, as ``mcast diagnose`` does.

    ``files`` names archives, folders and files. ``flows`` specifies the multicast of an application, or a
    further need, in the syntax of ``--flow``. ``platform``, ``network_tool``, ``vlan``, ``profile``,
    ``fencing`` and ``ignore_needs`` are site options.

    ``within_s`` limits the processor time for the predictions, and 0 skips the model. If ``lab`` is true and
    the model verifies no fix, the site is restored in a replica. ``lab_within_s`` limits the experiments on
    it, by default to 900 s in virtual time and 1,200 s otherwise. ``image`` is the source of an image from
    which the labs run corosync, in the syntax of ``--image``. The site option ``multicast`` applies only to
    the procedure of the fix and to its later checks.

    ``on_progress`` receives a description of the current activity. ``on_preliminary`` receives the result of
    the rules and the model before the first lab starts. Raises HarnessError if an option is invalid, or a
    file cannot be read. A damaged archive is skipped if another file is readable.
    """
    for name, limit_s in (("within_s", within_s), ("lab_within_s", lab_within_s or 0)):
        if not limit_s >= 0:
            raise ArgumentError(name, "the time limit must be a number of seconds, zero or greater")
    all_flows = as_strings(flows)
    needs = [flow for flow in all_flows if flow.strip().lower().startswith(_NEED_PREFIXES)]
    groups = tuple(parse_flow(flow) for flow in all_flows if flow not in needs)
    options = parse_site_options(
        platform=platform,
        network_tool=network_tool,
        vlan=vlan,
        profile=profile,
        fencing=fencing,
        flows=needs,
        ignore_needs=ignore_needs,
        image=image,
        multicast=multicast,
    )
    site = load_site(as_strings(files), options, skip_damaged=True)
    if options.profile:
        site.measured = assign_profiles(options.profile, site.switches)
    site = replace(site, flows=groups)
    if image and lab:
        LabCorosync.of(site).prepare_image(on_progress)  # A later error would only be noted in the report.
    return diagnose_site(
        site,
        within_s=within_s,
        on_progress=on_progress,
        lab_within_s=lab_within_s if lab else 0,
        on_preliminary=on_preliminary,
    )
