"""Secrets are removed from the command lines of user programs."""

import pytest

from _mcast.secrets import redact_command


@pytest.mark.parametrize(
    "arguments",
    [
        ["--password", "hunter2"],
        ["--password", "-hunter2"],
        ["--password", "/hunter2"],
        ["--token", "hunter2"],
        ["--api-key=hunter2"],
        ["-phunter2"],
        ["-propshunter2"],
        ["-password", "hunter2"],
        ["-props", "UDP:AUTH(auth_value=hunter2)"],
        ["DB_PASSWORD=hunter2"],
        ["postgres://user:hunter2@db/name"],
        ["-c", "app --secret hunter2"],
    ],
)
def test_secrets_are_hidden(arguments):
    assert "hunter2" not in " ".join(redact_command(["app", *arguments]))


def test_only_known_words_after_a_single_dash_are_long_options():
    arguments = ["java", "org.jgroups.demos.Chat", "-props", "udp.xml", "-port", "7800"]
    assert redact_command(arguments) == arguments
    assert "swordfish" not in redact_command([*arguments, "-pswordfish"])[-1]


def test_other_arguments_are_kept():
    arguments = ["./cluster", "-nlP", "-f", "/etc/keys/app.conf", "--bind", "10.77.0.1", "--name=n1"]
    assert redact_command(arguments) == arguments
