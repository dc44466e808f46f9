"""``pytest --harness-compare``: every item runs on two backends, and fails where they part."""

from collections.abc import Callable
from pathlib import Path

import pytest

# Runs in this process forget what they import; yaml's C part must not be imported twice.
import _mcast.pytest_plugin.items  # noqa: F401

pytest_plugins = "pytester"

HEAD = """scenario: Three nodes on one switch
source: a test
speed: 100
duration: 11s
network:
  switches: {sw1: {profile: class-a}}
  nodes: {n: {count: 3, on: sw1}}
traffic:
  ring: {group: 239.192.0.1, rate: 1/s}
expect:
  - {deliver: ring, until: 10s, result: all}
variants:
"""

Scenario = Callable[..., Path]


@pytest.fixture
def scenario(pytester: pytest.Pytester, fakes: str) -> Scenario:
    """Write scenario files; the names of variants tell the fake backends what goes wrong."""
    options = "--strict-markers --strict-config -p no:hypothesispytest"
    pytester.makeini(f"[pytest]\naddopts = {options}\nfilterwarnings = error\n")

    def write(name: str, *variants: str, quirk: str = "") -> Path:
        file = pytester.path / f"{name}.scenario.yaml"
        change = f"{{quirk: {quirk}}}" if quirk else "{}"
        file.write_text(
            HEAD + "".join(f"  {variant_name}: {change}\n" for variant_name in variants), encoding="utf-8"
        )
        return file

    return write


def run(pytester: pytest.Pytester, *options: str) -> pytest.RunResult:
    compare = "--harness-compare=fake-virtual"
    return pytester.runpytest_inprocess("--harness-backend", "fake", compare, *options)


def test_diverging_backends_fail_with_cli_message(pytester: pytest.Pytester, scenario: Scenario) -> None:
    scenario("a", "good", "parts")

    result = run(pytester)

    result.assert_outcomes(passed=1, failed=1)
    result.stdout.fnmatch_lines(
        [
            "*a::parts*PASSED*; differs unexpectedly from fake-virtual",
            "*fake and fake-virtual first differ at 5.0 s: between n1 and n2",
            "*fake delivers 6 of 6 datagrams of ring from n1 to n2 until 10.0 s",
            "*fake-virtual delivers none",
            "*replay: mcast run a.scen*::parts --backend fake --compare fake-virtual*",
        ]
    )
    result.stdout.no_fnmatch_line("*Traceback*")


def test_declared_quirk_is_reported_and_passes(pytester: pytest.Pytester, scenario: Scenario) -> None:
    scenario("a", "parts", "good", quirk="a measured habit")

    result = run(pytester, "--harness-notes")

    result.assert_outcomes(passed=2)
    result.stdout.fnmatch_lines(
        [
            "*a.scenario.yaml::parts*first differ at 5.0 s*a quirk that explains the difference: a*",
            "*a.scenario.yaml::good*agree, although the scenario declares a quirk: a measured habit",
        ]
    )


@pytest.mark.parametrize("quirk", ["", "a measured habit"])
def test_inconclusive_comparison_fails(pytester: pytest.Pytester, scenario: Scenario, quirk: str) -> None:
    scenario("a", "uncertain", quirk=quirk)

    session = pytester.inline_run(
        "--harness-backend=fake", "--harness-compare=fake-virtual", "--harness-no-retry"
    )

    session.assertoutcome(failed=1)
    outcome = session.getcall("pytest_runtest_call").item.outcome
    assert (outcome.status.value, outcome.comparison.agreement.value) == ("passed", "inconclusive")
    assert outcome.exit_code == 1


def test_in_process_backend_can_be_the_primary_backend(pytester: pytest.Pytester, scenario: Scenario) -> None:
    scenario("a", "parts")

    result = pytester.runpytest_inprocess("--harness-backend", "fake-virtual", "--harness-compare", "fake")

    result.assert_outcomes(failed=1)
    result.stdout.fnmatch_lines(
        ["*a::parts [[]fake-virtual seed=1]*FAILED*", "*fake-virtual and fake first differ*"]
    )


def test_unsupported_host_skips_test(pytester: pytest.Pytester, scenario: Scenario) -> None:
    scenario("a", "good")

    result = pytester.runpytest_inprocess(
        "--harness-backend",
        "fake-virtual",
        "--harness-compare",
        "fake-hostless",
        "-rs",
        "--harness-allow-skips",
    )

    result.assert_outcomes(skipped=1)
    result.stdout.fnmatch_lines(["*network namespaces are missing*"])


def test_exitfirst_interrupts_remaining_labs(pytester: pytest.Pytester, scenario: Scenario) -> None:
    scenario("a", "parts", "good", "lost")

    result = run(pytester, "-x")

    result.assert_outcomes(failed=1)


@pytest.mark.parametrize(
    ("options", "words"),
    [
        (("--harness-compare=nothing",), "*--harness-compare: unknown backend 'nothing'*"),
        (("--harness-compare", "some/folder"), "*put file paths before this option*"),
        (
            ("--harness-backend", "fake", "--harness-compare=fake"),
            "*cannot compare backend fake with itself*",
        ),
        (("--harness-backend", "fake", "--harness-compare=fake-hostless"), "*both build labs*"),
    ],
)
def test_invalid_comparison_is_a_usage_error(
    pytester: pytest.Pytester, scenario: Scenario, options: tuple[str, ...], words: str
) -> None:
    scenario("a", "good")

    result = pytester.runpytest_inprocess(*options)

    assert result.ret == pytest.ExitCode.USAGE_ERROR
    result.stderr.fnmatch_lines([words])


def test_compare_option_defaults_to_model(pytester: pytest.Pytester, scenario: Scenario) -> None:
    scenario("a", "parts", quirk="the fake has no tables")

    result = pytester.runpytest_inprocess(
        "--harness-backend", "fake", "--harness-notes", ".", "--harness-compare"
    )

    result.assert_outcomes(passed=1)
    result.stdout.fnmatch_lines(["*fake and model first differ at 0.0 s: sw1*"])
    assert (pytester.path / ".harness" / "a-parts-model-1" / "run.jsonl").exists()
