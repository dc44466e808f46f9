"""The ``mcast_lab`` fixture in a user's project."""

import re
import shlex

import pytest

from _mcast.engine.kernels import cache
from _mcast.engine.netns import NetnsBackend
from _mcast.errors import HostError

pytest_plugins = ["pytester"]

NETWORK = """\
scenario: Two nodes
source: a test
network:
  switches: {sw1: {profile: juniper-ex, querier: on}}
  nodes: {n: {count: 2, on: sw1}}
"""
TESTS = """
import time
import pytest

@pytest.mark.mcast_lab("two.scenario.yaml", seeds=[3, 4])
def test_seeds(mcast_lab, request):
    assert request.node.name == f"test_seeds[seed{mcast_lab.seed}]"

@pytest.mark.mcast_lab("two.scenario.yaml")
def test_exit(mcast_lab):
    app = mcast_lab.nodes["n2"].start("sh", "-c", "printf PANIC; exit 3")
    while app.returncode is None:
        time.sleep(0.01)

@pytest.mark.mcast_lab("two.scenario.yaml::other")
def test_unknown_variant(mcast_lab): ...

def test_no_marker(mcast_lab): ...
"""


@pytest.fixture
def project(pytester):
    folder = pytester.mkdir("sub")
    (folder / "two.scenario.yaml").write_text(NETWORK)
    (folder / "test_own.py").write_text(TESTS)
    return pytester


@pytest.fixture
def real_time_labs():
    try:
        NetnsBackend().check_host()
    except HostError as error:
        pytest.skip(str(error))


@pytest.mark.lab
@pytest.mark.usefixtures("real_time_labs", "empty_kernel_wheel")
@pytest.mark.parametrize(("options", "notes"), [((), 1), (("--harness-backend=netns",), 0)])
def test_fallback_to_real_time_is_noted_once(project, monkeypatch, tmp_path, options, notes):
    monkeypatch.setenv("XDG_CACHE_HOME", str(tmp_path))
    result = project.runpytest("-k", "seeds", *options)
    result.assert_outcomes(passed=2)
    assert " ".join(result.stdout.str().split()).count(cache.BUILD) == notes


@pytest.mark.lab
@pytest.mark.usefixtures("real_time_labs")
def test_results_and_the_report_of_a_failure(project):
    result = project.runpytest("--harness-backend=netns")
    result.assert_outcomes(passed=2, failed=1, errors=2)
    output = result.stdout.str()
    for text in (
        "sh on n2 exited unexpectedly",
        "s  PANIC",
        "querier: ",
        "there is no variant 'other'",
        "fixture needs a scenario",
    ):
        assert text in output
    assert len(list(project.path.glob(".harness/.tests/*/run.jsonl"))) == 3
    command, *arguments = shlex.split(re.search("replay: (.*)", output)[1])
    assert command == "pytest"
    project.runpytest(*arguments).assert_outcomes(failed=1)


CAUGHT_EXIT = """
import pytest
from multicast_harness import LabFailure

@pytest.mark.mcast_lab("two.scenario.yaml")
@pytest.mark.parametrize("cleans_up", [False, True])
def test_caught(mcast_lab, cleans_up):
    app = mcast_lab.nodes["n1"].start("sh", "-c", "exit 3")
    with pytest.raises(LabFailure):
        mcast_lab.sleep(20)
    if cleans_up:
        app.stop()
"""


@pytest.mark.lab
@pytest.mark.usefixtures("real_time_labs")
def test_unexpected_exit_fails_the_test_once_even_if_it_was_caught(project):
    (project.path / "sub/test_own.py").write_text(CAUGHT_EXIT)
    result = project.runpytest("--harness-backend=netns")
    result.assert_outcomes(failed=2)
    assert "sh on n1 exited unexpectedly" in result.stdout.str()


@pytest.mark.slow
def test_the_model_backend_fails_the_tests(project):
    result = project.runpytest("--harness-backend=model", "-k", "seeds")
    result.assert_outcomes(errors=2)
    assert "the model backend cannot run programs; fix: " in result.stdout.str()


EXIT_BEFORE_SUBTEST = """
import time
import pytest

@pytest.mark.mcast_lab("two.scenario.yaml")
def test_crash(mcast_lab, subtests):
    app = mcast_lab.nodes["n1"].start("sh", "-c", "exit 3")
    while app.returncode is None:
        time.sleep(0.01)
    with subtests.test("an unrelated defect"):
        pytest.xfail("not implemented")
"""


@pytest.mark.lab
@pytest.mark.usefixtures("real_time_labs")
@pytest.mark.skipif(pytest.version_tuple < (9,), reason="pytest has no subtests; fix: install pytest 9")
def test_expected_failure_of_a_subtest_does_not_excuse_an_exit(project):
    (project.path / "sub/test_own.py").write_text(EXIT_BEFORE_SUBTEST)
    result = project.runpytest("--harness-backend=netns")
    assert result.ret == pytest.ExitCode.TESTS_FAILED
    assert "sh on n1 exited unexpectedly" in result.stdout.str()
