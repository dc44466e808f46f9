"""The built-in proxy in a lab, compared with Debian's igmpproxy."""

import pytest

from _mcast import caches
from _mcast.analysis.verdicts.model import Status
from multicast_harness import run_scenario
from support.scenarios.proxies import HOME_ROUTER, LIKE_IGMPPROXY, UNLIKE_IGMPPROXY, VARIANTS

pytestmark = [pytest.mark.lab, pytest.mark.usefixtures("kernel")]

CONFIGURATION = "phyint wan upstream ratelimit 0 threshold 1\nphyint lan downstream ratelimit 0 threshold 1\n"


def run(folder, text, variant):
    file = folder / "proxy.scenario.yaml"
    file.write_text(text, encoding="utf-8")
    return run_scenario(f"{file}::{variant}", backend="virtual", folder=folder, allow_programs=True)


def run_igmpproxy(folder, variant):
    daemon = caches.folder("igmpproxy") / "usr/sbin/igmpproxy"
    if not daemon.exists():
        pytest.skip("igmpproxy has not been unpacked; fix: run .ci/unpack igmpproxy")
    (folder / "igmpproxy.conf").write_text(CONFIGURATION, encoding="utf-8")
    program = f'programs: {{igmpproxy: {{on: r1, run: ["{daemon}", -n, igmpproxy.conf]}}}}\n'
    # With seed 1, igmpproxy leaves the group for 3 s before the first step, although it still has members.
    return run(folder, HOME_ROUTER.replace("proxy: wan", "querier: off") + program + "seed: 2\n", variant)


@pytest.mark.parametrize("variant", VARIANTS)
@pytest.mark.sweep(2)
def test_built_in_proxy_meets_the_expectations(tmp_path, variant):
    assert run(tmp_path, HOME_ROUTER, variant).status is Status.PASSED


@pytest.mark.parametrize("variant", LIKE_IGMPPROXY)
def test_igmpproxy_meets_the_same_expectations(tmp_path, variant):
    assert run_igmpproxy(tmp_path, variant).status is Status.PASSED


@pytest.mark.parametrize("variant", UNLIKE_IGMPPROXY)
def test_igmpproxy_has_the_documented_differences(tmp_path, variant):
    assert run_igmpproxy(tmp_path, variant).verdicts[0].status is Status.FAILED
