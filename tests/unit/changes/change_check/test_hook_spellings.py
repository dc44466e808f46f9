"""The verdict for a hook depends on its effect, and not on its spelling."""

import pytest
from multicast_harness._internal.errors import ExitCode


def interfaces(*commands):
    hooks = "".join(f"  post-up {command}\n" for command in commands)
    return f"auto eno1\niface eno1 inet static\n  address 10.0.0.11/24\n{hooks}"


@pytest.mark.parametrize(
    ("command", "expected"),
    [
        ("ethtool -K eno1 tso off", ExitCode.PASSED),
        ("ethtool --features eno1 tso off", ExitCode.PASSED),
        ("ethtool --set-ring eno1 rx 4096", ExitCode.PASSED),
        ("ip li set eno1 txqueuelen 2000", ExitCode.PASSED),
        ("ip route add via 10.0.0.2 10.7.0.0/24", ExitCode.PASSED),
        ("ethtool --features eno1 tso of", ExitCode.UNVERIFIED),
        ("ethtool --features eno1 loopback on", ExitCode.UNVERIFIED),
        ("ethtool --change eno1 speed 100", ExitCode.UNVERIFIED),
        ("ifconfig eno1 up -arp", ExitCode.UNVERIFIED),
        ("ifconfig eno1 down up", ExitCode.UNVERIFIED),
        ("ip route add 10.7.0.0/24 gw 10.0.0.2", ExitCode.UNVERIFIED),
        ("route add -net 10.7.0.0/24 via 10.0.0.2", ExitCode.UNVERIFIED),
        ("ip route change 10.7.0.0/24 via 10.0.0.2", ExitCode.UNVERIFIED),
    ],
)
def test_new_hook_passes_only_if_all_its_words_are_harmless(check_hosts, command, expected):
    assert check_hosts(interfaces(), interfaces(command)).exit_code is expected
