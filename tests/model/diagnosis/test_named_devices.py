"""The search for untested repairs selects the devices that a broken need names."""

import shutil
from pathlib import Path

import pytest

from _mcast.plan.build import build
from _mcast_site.case.attribution import changed_sites
from _mcast_site.case.forecast import Forecast, import_site, load_draft
from _mcast_site.case.repair import untested_repairs
from _mcast_site.health.symptom import Symptom
from _mcast_site.ingest.load import load_site

pytestmark = pytest.mark.slow

LAYOUTS = Path(__file__).parents[3] / "support/layouts"


@pytest.mark.parametrize(("named", "changed"), [("crs", {"crs"}), ("crs10", set()), ("old-crs", set())])
def test_repair_is_limited_to_the_switch_with_the_whole_name(
    tmp_path: Path, named: str, changed: set[str]
) -> None:
    folder = shutil.copytree(LAYOUTS / "lacp-mikrotik", tmp_path / "site")
    config = folder / "crs.rsc"
    config.write_text(config.read_text().replace(",bond-pve3 vlan-ids=10\n", " vlan-ids=10\n"))
    variant = load_draft(import_site(load_site([str(folder)])))
    forecast = Forecast(variant=variant, plan=build(variant), symptom=Symptom(), failure=None, assumptions=())

    switches = set()
    for repair in untested_repairs(forecast, f"a port of {named} does not carry VLAN 10"):
        for change in repair.changes:
            switches.update(site.switch for site in changed_sites(change))
    assert switches == changed
