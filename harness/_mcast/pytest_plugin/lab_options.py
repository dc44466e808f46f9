"""Apply the ``--harness-*`` options to the lab of a Python test, or reject them."""

from collections.abc import Iterable
from functools import partial
from pathlib import Path
from typing import Any

import pytest

from .lab_results import folder_name, id_of
from .runner import labs_folder
from .shared import IS_CALLED_KEY, selected_backends, tell

HOST_CONTROL = "--harness-allow-host-control"
PCAP = "--harness-pcap"
HOLD = "--harness-hold"
_ONLY_FOR_SCENARIOS = (
    "--harness-compare",
    "--harness-alternatives",
    "--harness-real-switch",
    "--harness-listen-first",
    "--harness-allow-other-hosts",
)


def reject_options(config: pytest.Config, *others: str, subject: str = "a Python test") -> None:
    """Fail the current test if an option is set that it would ignore, because a pass would be misleading."""
    for option in (*_ONLY_FOR_SCENARIOS, *others):
        if config.getoption(option):
            remedy = "select the scenario files with -m scenario, or omit the option"
            pytest.fail(f"{option} does not support {subject}; {remedy}", pytrace=False)
    if config.getoption("--harness-durations"):
        tell(config, "--harness-durations covers only the scenario files, and not the Python tests")


def shared_paths(config: pytest.Config, given: str | Path | Iterable[str | Path]) -> tuple[str | Path, ...]:
    """Return the paths that a test shares with its nodes, including the root directory and ``tmp_path``."""
    # A call of open_lab has no request from which it could get the fixture tmp_path_factory.
    temporary = config._tmp_path_factory.getbasetemp()  # type: ignore[attr-defined]
    return (config.rootpath, temporary, *((given,) if isinstance(given, str | Path) else given))


def salt_of(item: pytest.Item) -> str:
    """Return the salt of a test's labs. It omits the folder, so that another checkout can replay the test."""
    return f"{item.path.name}::{id_of(item).partition('::')[2]}"


def with_options(item: pytest.Item, given: dict[str, Any]) -> dict[str, Any]:
    """Return the arguments of an ``open_lab`` call, with defaults from pytest's options."""
    config = item.config
    reject_options(config)
    backends = selected_backends(config)
    if len(backends) > 1 and not given.get("backend"):
        pytest.fail(
            "--harness-backend: open_lab can use only one backend; select one, or use the mcast_lab fixture",
            pytrace=False,
        )
    title = item.name if IS_CALLED_KEY in item.stash else item.path.stem  # a fixture may serve many tests
    defaults = {
        "backend": next(iter(backends), None),
        "seed": config.getoption("--harness-seed"),
        "folder": labs_folder(config),
        "name": f"{folder_name(item, title)}-lab",
        "on_note": partial(tell, config),
        "salt": salt_of(item),
    }
    arguments = defaults | {name: value for name, value in given.items() if value is not None}
    arguments["shared"] = shared_paths(config, given.get("shared", ()))
    arguments["allow_host_control"] = given.get("allow_host_control") or config.getoption(HOST_CONTROL)
    arguments["pcap"] = list(dict.fromkeys((*given.get("pcap", ()), *config.getoption(PCAP))))
    return arguments
