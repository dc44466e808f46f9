"""The command line of omping: what it takes, what it refuses and how, and what it makes of addresses."""

import io
import json
import math
import subprocess
import sys
import zipfile
from ipaddress import IPv4Address, IPv6Address, ip_address

import pytest

from _mcast.cli import execute
from _mcast.errors import ExitCode
from _mcast.net.protocols.probes.cast import AnswerCast
from _mcast.net.protocols.probes.omping_config import OmpingConfig, OmpingRole, Peer, TransportMethod
from _mcast.net.protocols.probes.program import AnswerReceived, OutputLine, PeerStatistics, RequestSent
from _mcast.net.sockets.groups import InterfaceSelector
from _mcast.net.sockets.local_addresses import OwnAddress, own_addresses
from _mcast_site.collect.tools_file import build_tools_file
from _mcast_site.probes import __main__ as tools
from _mcast_site.probes import omping
from _mcast_site.probes.omping_arguments import UsageError, build_config, parse_arguments
from _mcast_site.probes.omping_result import OmpingResult

OWN = (
    OwnAddress(address=IPv4Address("127.0.0.1"), index=1, prefix_length=8),
    OwnAddress(
        address=IPv4Address("10.0.0.2"), index=3, prefix_length=24, broadcast=IPv4Address("10.0.0.255")
    ),
    OwnAddress(address=IPv6Address("fd00::2"), index=3, prefix_length=64),
    OwnAddress(address=IPv4Address("192.0.2.9"), index=4, prefix_length=32),
)
ALL = ("10.0.0.1", "10.0.0.2", "10.0.0.3")


def _made(*words):
    return build_config(parse_arguments(words), OWN, 77)


def _peers(*addresses):
    return tuple(Peer(name=address, address=ip_address(address)) for address in addresses)


def _errors(*words):
    with pytest.raises(UsageError) as caught:
        _made(*words)
    return str(caught.value).splitlines()


# --- what it takes ----------------------------------------------------------------------------------------


def test_defaults_match_original_omping():
    config, via = _made(*ALL)
    assert config == OmpingConfig(local=IPv4Address("10.0.0.2"), peers=_peers(ALL[0], ALL[2]), pid=77)
    assert via == InterfaceSelector(index=3, address=IPv4Address("10.0.0.2"))
    assert (config.answer_destination, config.max_wait_s, config.answer_period_s) == (
        IPv4Address("232.43.211.234"),
        3.0,
        1.0,
    )
    assert config.duplicate_window == 1024


def test_every_option_is_read():
    words = "-4 -c 1e4 -i 0.0015 -T 30.5 -M ssm -m 239.1.2.3 -p 5000 -t 8 -qq -C -D -E -FF -r 0 -w 2"
    config, _ = _made(*words.split(), "-R", "4096", "-S", "8192", "-v", *ALL)
    assert config == OmpingConfig(
        local=IPv4Address("10.0.0.2"),
        peers=_peers(ALL[0], ALL[2]),
        group=IPv4Address("239.1.2.3"),
        port=5000,
        period_s=0.001,
        count=10000,
        timeout_s=30.5,
        hops=8,
        mode=TransportMethod.SSM,
        wait_s=2.0,
        rate_s=0.0,
        quiet=2,
        averages=True,
        finds_duplicates=False,
        ends_alone=False,
        verbose=True,
        buffer=8192,
        pid=77,
    )


@pytest.mark.parametrize("words", [("-w", "-1"), ("-w-1",)])
def test_wait_of_minus_one_is_infinite(words):
    assert _made(*words, *ALL)[0].max_wait_s == math.inf


def test_options_may_follow_addresses():
    assert _made("10.0.0.1", "-c", "5", "10.0.0.2", "-q")[0].count == 5


def test_options_select_role():
    assert _made("-O", "client", *ALL)[0].role is OmpingRole.CLIENT
    assert _made("-VV", *ALL)[0].role is OmpingRole.VERSIONS
    assert _made("-V", "-V", *ALL)[0].role is OmpingRole.VERSIONS


def test_broadcast_mode_uses_interface_broadcast_address():
    assert _made("-M", "ipbc", *ALL)[0].group == IPv4Address("10.0.0.255")
    assert _made("-M", "ipbc", "-m", "10.0.0.255", *ALL)[0].group == IPv4Address("10.0.0.255")


def test_ipv6_is_selected_by_address_option_or_group():
    for words in (
        ("fd00::2", "fd00::1"),
        ("-6", "fd00::2", "fd00::1"),
        ("-m", "ff15::1", "fd00::2", "fd00::1"),
    ):
        config, via = _made(*words)
        assert config.local == IPv6Address("fd00::2")
        assert via.index == 3
    assert config.answer_destination == IPv6Address("ff15::1")


def test_single_address_selects_self_test():
    config, _ = _made("10.0.0.2")
    assert config.is_self_test
    assert config.peers == _peers("10.0.0.2")
    assert config.max_wait_s == 0


def test_duplicate_addresses_are_merged():
    assert _made(*ALL, *ALL)[0].peers == _peers(ALL[0], ALL[2])


# --- what it refuses --------------------------------------------------------------------------------------


@pytest.mark.parametrize(
    ("words", "mistake"),
    [
        (("-i", "0.5"), "-i 0.5: an interval below 1 s requires -F"),
        (("-i", "0"), "-i 0: an interval below 1 s requires -F"),
        (("-F", "-i", "0"), "-i 0: an interval below 1 ms requires -FF"),
        (("-F", "-i", "0.0001"), "-i 0.0001: an interval below 1 ms requires -FF"),
        (("-t", "8"), "-t 8: a TTL below 64 requires -F"),
        (("-t", "0"), "-t 0: expected an integer from 1 to 255"),
        (("-t", "64.5"), "-t 64.5: expected an integer from 1 to 255"),
        (("-c", "0"), "-c 0: expected a count of at least 1"),
        (("-c", "nan"), "-c nan: expected a count of at least 1"),
        (("-T", "soon"), "-T soon: expected a number of seconds"),
        (("-w", "-2"), "-w -2: expected a number of seconds"),
        (("-r", "1e99"), "-r 1e99: expected a number of seconds"),
        (("-p", "65536"), "-p 65536: expected an integer from 1 to 65535"),
        (("-R", "2047"), "-R 2047: expected an integer from 2048 to 2147483647"),
        (("-M", "smm"), "-M smm: expected one of asm, ssm, ipbc; did you mean ssm?"),
        (("-O", "server"), "-O server: expected one of normal, client"),
        (("-O", "versions"), "-O versions: expected one of normal, client"),
        (("-4", "-6"), "-4 and -6 are mutually exclusive"),
        (("-6", "-M", "ipbc"), "-M ipbc cannot be used with -6, because IPv6 has no broadcast"),
        (("-m", "10.1.2.3"), "-m 10.1.2.3: not a multicast address"),
        (("-m", "group"), "-m group: not a valid IP address"),
        (
            ("-M", "ipbc", "-m", "10.0.1.255"),
            "-m 10.0.1.255: expected this host's broadcast address, 10.0.0.255",
        ),
        (("-6",), None),
        (("-x",), "unrecognized arguments: -x"),
        (("-c",), "argument -c: expected one argument"),
    ],
)
def test_invalid_options_are_rejected(words, mistake):
    found = _errors(*ALL, *words)
    assert len(found) == 1
    assert mistake is None or found == [mistake]


def test_all_argument_errors_are_reported_together():
    assert len(_errors("-i", "0.5", "-t", "1", "-M", "x", "-c", "0")) == 5


@pytest.mark.parametrize(
    ("words", "mistake"),
    [
        ((), "no address specified; at least the address of this host is required"),
        (("10.0.0.1", "10.0.0.3"), "none of the specified addresses belongs to this host"),
        (("127.0.0.1",), "127.0.0.1 is a loopback address, which cannot be tested"),
        (("10.0.0.2", "fd00::1"), "the addresses must be either all IPv4 or all IPv6"),
        (("-m", "ff15::1", *ALL), "10.0.0.1 has no IPv6 address"),
        (
            ("-4", "-m", "ff15::1", *ALL),
            "-m ff15::1: expected an IPv4 address to match the selected IP version",
        ),
        (
            ("-M", "ipbc", "192.0.2.9", "10.0.0.1"),
            "the interface with address 192.0.2.9 has no broadcast address",
        ),
    ],
)
def test_invalid_addresses_are_rejected(words, mistake):
    assert _errors(*words) == [mistake]


# --- the program ------------------------------------------------------------------------------------------


def test_usage_error_lists_all_errors_and_exits_with_1(capsys):
    assert omping.main(["-i", "0.5", "-M", "asmm", "10.0.0.1"]) == 1
    told = capsys.readouterr()
    assert told.out == ""
    lines = told.err.splitlines()
    assert lines[:2] == [
        "omping: -i 0.5: an interval below 1 s requires -F",
        "omping: -M asmm: expected one of asm, ssm, ipbc; did you mean asm?",
    ]
    assert lines[2].startswith("usage: omping ")


def test_version_output_starts_with_omping_version(capsys):
    assert omping.main(["-V"]) == 0
    assert capsys.readouterr().out.startswith("omping version 0.0.5 ")


def test_mcast_forwards_all_arguments_to_omping(capsys):
    assert execute(["omping", "-V"]) is ExitCode.PASSED
    assert execute(["omping", "-c", "0", "--json", "10.0.0.1"]) == 1
    told = capsys.readouterr()
    assert "omping version 0.0.5" in told.out
    assert "omping: -c 0: expected a count of at least 1" in told.err


def test_help_has_examples(capsys):
    with pytest.raises(SystemExit) as ended:
        execute(["omping", "--help"])
    assert ended.value.code == 0
    assert "omping -c 600 -i 1 -q 10.0.0.1 10.0.0.2" in capsys.readouterr().out


def test_tools_are_dispatched_by_name(capsys):
    assert tools.main(["omping", "-V"]) == 0
    assert tools.main(["ompong"]) == 1
    assert "did you mean omping?" in capsys.readouterr().err
    assert tools.main([]) == 1
    assert "no tool specified" in capsys.readouterr().err
    assert tools.main(["--help"]) == 0


@pytest.mark.slow
def test_tools_need_only_standard_library(tmp_path):
    zipfile.ZipFile(io.BytesIO(build_tools_file())).extractall(tmp_path)
    code = (
        "import sys; sys.path.insert(0, sys.argv.pop(1)); "
        "from _mcast_site.probes.__main__ import main; sys.exit(main())"
    )
    ran = subprocess.run(
        [sys.executable, "-I", "-S", "-c", code, str(tmp_path), "omping", "--help"],
        capture_output=True,
        text=True,
        check=False,
        timeout=60,
    )
    assert (ran.returncode, ran.stderr) == (0, "")
    assert ran.stdout.startswith("usage: omping ")


def test_own_addresses_are_read_from_kernel():
    found = own_addresses()
    assert all(own.index > 0 for own in found)
    loopback = [own for own in found if own.address == IPv4Address("127.0.0.1")]
    assert [own.prefix_length for own in loopback] in ([8], [])


# --- the result -------------------------------------------------------------------------------------------


def test_result_converts_to_json_data():
    config, _ = _made(*ALL)
    result = OmpingResult(config)
    result.record_event(OutputLine(text=""), 100.0)
    peer, absent = (peer.address for peer in config.peers)
    for of, cast, sent, received, first in (
        (peer, AnswerCast.UNICAST, 4, 4, 1),
        (peer, AnswerCast.MULTICAST, 4, 1, 3),
        (absent, AnswerCast.UNICAST, 0, 0, None),
        (absent, AnswerCast.MULTICAST, 0, 0, None),
    ):
        times = dict.fromkeys(("least_s", "mean_s", "most_s"), 0.0005) | {"deviation_s": 0.0}
        figures = PeerStatistics(
            peer=of, cast=cast, sent=sent, received=received, first=first, **(times if received else {})
        )
        result.record_event(figures, 104.5)
    found = json.loads(json.dumps(result.as_json(0)))
    assert result.is_complete
    assert {key: found[key] for key in ("tool", "status", "local", "group", "port", "mode", "ran_s")} == {
        "tool": "omping",
        "status": 0,
        "local": "10.0.0.2",
        "group": "232.43.211.234",
        "port": 4321,
        "mode": "asm",
        "ran_s": 4.5,
    }
    assert [(of["name"], of["answered"]) for of in found["peers"]] == [(ALL[0], True), (ALL[2], False)]
    assert found["peers"][0]["multicast"] == {
        "sent": 4,
        "received": 1,
        "duplicates": 0,
        "loss": 0.75,
        "first": 3,
        "min_ms": 0.5,
        "avg_ms": 0.5,
        "max_ms": 0.5,
        "deviation_ms": 0.0,
    }
    assert found["peers"][1]["unicast"]["min_ms"] is None


def _told(*, sent, multicast):
    """A result of one peer whose unicast came whole, and of these numbers by multicast."""
    config, _ = _made("10.0.0.1", "10.0.0.2")
    result = OmpingResult(config)
    peer = config.peers[0].address
    for cast, numbers in ((AnswerCast.UNICAST, range(1, sent + 1)), (AnswerCast.MULTICAST, multicast)):
        for sequence in numbers:
            result.record_event(
                AnswerReceived(peer=peer, cast=cast, sequence=sequence, size=69), float(sequence)
            )
    for cast, numbers in ((AnswerCast.UNICAST, range(1, sent + 1)), (AnswerCast.MULTICAST, multicast)):
        first = min(numbers, default=None)
        figures = PeerStatistics(peer=peer, cast=cast, sent=sent, received=len(numbers), first=first)
        result.record_event(figures, float(sent))
    return result


def test_conclusion_reports_when_multicast_loss_began():
    (line,) = _told(sent=300, multicast=range(1, 263)).conclusion()
    assert line.startswith("10.0.0.1: unicast 0% lost, multicast 100% lost after 262 s. Probable cause")
    assert " To confirm it, run " in line


def test_conclusion_without_loss_names_no_cause():
    (line,) = _told(sent=700, multicast=range(1, 701)).conclusion()
    assert line.startswith("10.0.0.1: unicast 0% lost, multicast 0% lost in 700 s")
    assert "cause" not in line


def test_reply_in_flight_at_exit_is_not_counted_as_lost():
    result = _told(sent=10, multicast=range(1, 11))
    peer = IPv4Address("10.0.0.1")
    result.record_event(RequestSent(peer=peer, sequence=11), 10.9)
    for cast in (AnswerCast.UNICAST, AnswerCast.MULTICAST):
        result.record_event(PeerStatistics(peer=peer, cast=cast, sent=11, received=10, first=1), 11.0)
    assert result.conclusion()[0].startswith("10.0.0.1: unicast 0% lost, multicast 0% lost in 10 s")


def test_conclusion_names_unresponsive_peer():
    config, _ = _made("10.0.0.1", "10.0.0.2")
    result = OmpingResult(config)
    for cast in (AnswerCast.UNICAST, AnswerCast.MULTICAST):
        result.record_event(PeerStatistics(peer=IPv4Address("10.0.0.1"), cast=cast, sent=0, received=0), 9.0)
    assert result.conclusion()[0].startswith("10.0.0.1 did not respond. ")


def test_conclusion_is_empty_without_statistics():
    assert OmpingResult(_made(*ALL)[0]).conclusion() == ()
