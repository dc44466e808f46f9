"""Small scenarios that the tests of the review plan or predict within milliseconds."""

from pathlib import Path

import yaml

from _mcast.analysis.observations.history import History
from _mcast.engine.runner.predict import predict
from _mcast.plan.build import build
from _mcast.review.assess import assess
from _mcast.scenario.loader import load

STREAM = {"group": "239.1.1.1", "senders": "n1", "rate": "1/s"}
DELIVERS = {"deliver": "feed", "result": "all"}
LOSSY = {"nodes": {"n3": {"impair": {"loss": "100%"}}}}
LOSES = {"deliver": "feed", "to": "n3", "result": "none"}


def network(profile="unmanaged", **settings):
    """Return a network of three nodes on one switch."""
    return {"switches": {"sw": {"profile": profile, **settings}}, "nodes": {"n": {"count": 3, "on": "sw"}}}


def planned(**keys):
    """Return the last variant of a scenario with other top-level keys, and its plan."""
    data = {
        "scenario": "A test",
        "duration": "10s",
        "network": network(),
        "traffic": {"feed": STREAM},
        **keys,
    }
    dumper = type("Dumper", (yaml.SafeDumper,), {"ignore_aliases": lambda *_: True})
    variant = load(Path("a.scenario.yaml"), text=yaml.dump(data, Dumper=dumper, sort_keys=False)).variants[-1]
    return variant, build(variant)


def predicted(**keys):
    """Like ``planned``, but return the history of a run in the model instead of the plan."""
    variant, plan = planned(**keys)
    return variant, History(predict(plan).records, plan)


def reviewed_outcome(prediction, variant):
    """Return the final outcome of a prediction."""
    return assess(prediction.outcome, prediction.records, variant)
