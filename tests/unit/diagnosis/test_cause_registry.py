"""The list of causes agrees with the definitions in the topic modules."""

from importlib import import_module
from pkgutil import walk_packages

from _mcast_site.diagnosis import topics
from _mcast_site.diagnosis.causes import DEFINITIONS
from _mcast_site.diagnosis.rule_types import CauseDefinition
from _mcast_site.diagnosis.topics.simulation import PredictedFailures


def test_every_defined_cause_is_listed_once():
    defined = []
    for module in walk_packages(topics.__path__, f"{topics.__name__}."):
        values = vars(import_module(module.name)).values()
        defined += [value.kind.key for value in values if isinstance(value, CauseDefinition)]
    assert sorted(defined) == sorted({definition.kind.key for definition in DEFINITIONS})
    assert len(defined) == len(DEFINITIONS)


def test_a_prediction_supports_only_its_own_cause():
    checks = [(definition.kind.key, rule.find) for definition in DEFINITIONS for rule in definition.rules]
    predictions = [(key, find) for key, find in checks if isinstance(find, PredictedFailures)]
    assert predictions
    assert [key for key, find in predictions if find.cause != key] == []
