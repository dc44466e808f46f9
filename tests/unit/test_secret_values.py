"""The values of secret environment variables are hidden, and other output is left as it is."""

import pytest

from _mcast.secrets import hide_known_secrets, remember_secrets, values


@pytest.fixture(autouse=True)
def _no_known_secrets(monkeypatch):
    monkeypatch.setattr(values, "_known", set())


@pytest.mark.parametrize(
    ("name", "value", "printed"),
    [
        ("DEPLOY_TOKEN", "example-93Zq71xKp", "example-93Zq71xKp"),
        ("DB_PASSWORD", "swordfish", "swordfish"),
        ("AWS_SECRET_ACCESS_KEY", "/x7Kq+example", "/x7Kq+example"),
        ("DATABASE_URL", "postgres://app:Example-4821@db/app", "Example-4821"),
        ("TLS_KEY", "first-line-of-key\nsecond-line-of-key\n", "second-line-of-key"),
        ("API_KEY", "back\\slash", "back\\\\slash"),
    ],
)
def test_secret_value_is_hidden(name, value, printed):
    remember_secrets([(name, value)])
    assert hide_known_secrets(f"got {printed}.") == "got <hidden>."


@pytest.mark.parametrize(
    ("name", "value"),
    [
        ("USE_TOKEN", "1"),
        ("AUTH", "true"),
        ("AUTH", "disabled"),
        ("TOKEN_TIMEOUT", "100000"),
        ("POSTGRES_PASSWORD", "postgres"),
        ("PWD", "/usr/bin"),
        ("PASSWORD_FILE", "secrets/db.txt"),
        ("GITHUB_SHA", "f71a4bfb1c9b8c5126"),
        ("CLUSTER_NAME", "production"),
    ],
)
def test_trivial_or_public_value_is_kept(name, value):
    remember_secrets([(name, value)])
    assert hide_known_secrets(f"got {value}") == f"got {value}"


def test_parts_of_a_secret_are_hidden_only_at_the_edges_of_a_fragment():
    remember_secrets([("TOKEN", "example-93Zq71xKp")])
    assert hide_known_secrets("71xKp and example-93", is_fragment=True) == "<hidden> and <hidden>"
    assert hide_known_secrets("an example") == "an example"
