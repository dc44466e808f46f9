"""Situations become ordinary scenario files, for every profile and at a speed that a backend can hold."""

import pytest

from _mcast.engine.runner import backends
from _mcast.errors import ScenarioError
from _mcast.scenario import profiles
from _mcast.testing.platforms.catalogue import SITUATIONS, plan_of, write_scenario


@pytest.mark.parametrize("name", profiles.names())
def test_every_profile_has_a_plan_in_every_situation(name, tmp_path):
    profile, backend = profiles.load(name), backends.create(backends.NETNS)
    for situation in SITUATIONS:
        plan = plan_of(write_scenario(situation, profile, name, tmp_path), backend)
        assert not backend.refusals(plan)
        assert {switch.profile for switch in plan.switches} == {name}
        if situation.name == "one-switch":
            assert plan.duration_s > max(profile.membership_interval_s, profile.router_port_interval_s)


class Unable:
    name = "unable"
    virtual = False

    def refusals(self, plan):
        return (f"no lab at speed {plan.speed:g}",)


def test_backend_without_usable_speed_reports_reason(tmp_path):
    path = write_scenario(SITUATIONS[0], profiles.load("class-c"), "class-c", tmp_path)
    with pytest.raises(ScenarioError, match=r"no lab at speed 1$"):
        plan_of(path, Unable())
