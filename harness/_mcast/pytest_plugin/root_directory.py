"""Detect an option's value that has made pytest ignore the project's configuration file.

pytest chooses that file before it knows the options of plugins, so it takes the value in ``--option PATH``
for a test path if the path exists. This module is loaded into every pytest run, so it imports only pytest.
"""

import os
import shlex
from itertools import pairwise

import pytest
lazy from _pytest.config import findpaths


def check_option_values(config: pytest.Config) -> None:
    """Raise UsageError if the test paths alone would have selected another configuration file."""
    tests = config.getoption("file_or_dir", [])  # --help ends the parsing before this option is set
    words = (*shlex.split(os.environ.get("PYTEST_ADDOPTS", "")), *map(str, config.invocation_params.args))
    misread = []
    for option, value in pairwise(words):
        is_value = option.startswith("--harness-") and "=" not in option and value not in tests
        if is_value and os.path.exists(value):  # noqa: PTH110  Path.exists fails for a name that is too long
            misread.append(f"{option}={shlex.quote(value)}")
    if not misread or config.getoption("inifilename"):
        return
    start, folders = config.invocation_params.dir, findpaths.get_dirs_from_args(tests)
    _, file, settings, *_ = findpaths.locate_config(
        start, [findpaths.get_common_ancestor(start, folders), *folders]
    )
    if settings and file != config.inipath:
        raise pytest.UsageError(
            f"pytest has ignored {file}, because it took the value of an option for a test path; "
            f"write {' '.join(misread)}"
        )
