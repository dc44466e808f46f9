"""An assumption about a profile's value states the assumed behaviour in words."""

import pytest

from _mcast.assumptions import Assumption, AssumptionCode
from _mcast.scenario import profiles
from _mcast.scenario.profiles.alternatives import alternatives, format_value
from _mcast.scenario.profiles.descriptions import describe_value
from _mcast.scenario.profiles.loader import QUERIER, SETTINGS
from _mcast.verdict.acceptance import narrowest_entries, unaccepted


@pytest.mark.parametrize("setting", [*SETTINGS, *(f"querier_defaults.{name}" for name in QUERIER)])
def test_each_value_of_each_setting_has_a_distinct_description(setting):
    phrases = {}
    for profile in map(profiles.load, profiles.names()):
        for value in (profile.value_of(setting), *alternatives(profile, setting)):
            phrases[format_value(value)] = describe_value(setting, value)

    assert len(set(phrases.values())) == len(phrases) > 1
    for phrase in phrases.values():
        assert "_" not in phrase
        verb = phrase.split()[0]
        assert verb not in {"be", "do", "go", "have", "not"}
        assert not verb.endswith(("s", "sh", "ch", "x", "ry", "ly"))  # The third person only appends "s".


@pytest.mark.parametrize(
    ("setting", "value", "phrase"),
    [
        ("unregistered", "flood", "floods unregistered groups"),
        ("membership_interval", 130.0, "expires memberships after 130 s"),
        ("membership_interval", 0.0, "keeps memberships indefinitely"),
        ("querier_defaults.version", 3, "sends IGMPv3 queries"),
        ("report_suppression", True, "filters out duplicate reports"),
    ],
)
def test_description_in_the_third_person(setting, value, phrase):
    assert describe_value(setting, value, third_person=True) == phrase


@pytest.mark.parametrize(
    ("file", "place"),
    [
        ("profiles/juniper-ex.yaml", ""),
        ("profiles/linux-4.19.yaml", ""),
        ("profiles/sw1.profile.yaml", "profiles/sw1.profile.yaml:7: "),
    ],
)
def test_assumption_names_only_a_profile_file_of_the_user(file, place):
    assumption = AssumptionCode.PROFILE_VALUE.assumption(file=file, line=7, text="lookup: ip", reason="why")
    assert str(assumption) == f"{place}why [lookup: ip]"


def test_accept_entry_applies_to_the_former_and_the_current_wording():
    former = {
        "kind": "vendor-default",
        "file": "profiles/juniper-ex.yaml",
        "text": "flood_until: never",
        "reason": "flooding without a querier has not been verified for juniper-ex",
    }
    current = AssumptionCode.PROFILE_VALUE.assumption(
        file=former["file"],
        text=former["text"],
        reason=f"juniper-ex is assumed to {describe_value('flood_until', 'never')}",
        profile="juniper-ex",
        setting="flood_until",
    )
    assert not unaccepted([current], narrowest_entries([Assumption.from_data(former)], "reviewed"))
