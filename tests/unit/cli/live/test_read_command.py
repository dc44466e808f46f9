"""``mcast read``: its words, its JSON, its exit codes."""

import io
import json
import sys
from pathlib import Path

import pytest

from _mcast.cli import execute
from _mcast.errors import ExitCode
from _mcast_site.cli.live.read import painter

SAMPLES = Path(__file__).parents[2] / "ingest" / "outputs" / "samples"


def test_problem_report_is_diagnosed(capsys):
    assert execute(["read", str(SAMPLES / "mail.txt")]) is ExitCode.FAILED
    out = capsys.readouterr().out
    assert "lines 4-14: omping of n1" in out
    assert "not understood: line 1, line 16" in out
    assert "\nprobable cause: snooping without a querier\n" in out
    assert "   confirm mcast listen eth0 --for 130s\n" in out
    assert "mail.txt:11-14]" in out
    assert "   lab     mcast run scenarios/querier-missing/short-test-passes.scenario.yaml" in out


def test_multiple_files_are_diagnosed_together(capsys):
    files = ["asmping-blocked.txt", "cisco-ios-no-querier.txt"]
    assert execute(["read", *(str(SAMPLES / name) for name in files)]) is ExitCode.FAILED
    out = capsys.readouterr().out
    assert "1. snooping without a querier (probable, score 4)" in out


def test_short_loss_free_test_is_inconclusive(capsys):
    assert execute(["read", str(SAMPLES / "asmping-good.txt")]) is ExitCode.UNVERIFIED
    assert "inconclusive, because the test was too short" in capsys.readouterr().out


def test_unrecognised_input_suggests_help(tmp_path, capsys):
    file = tmp_path / "poem.txt"
    file.write_text("Roses are red\n", encoding="utf-8")
    assert execute(["read", str(file)]) is ExitCode.BAD_INPUT
    captured = capsys.readouterr()
    assert "not understood: line 1" in captured.out
    assert "mcast read --help" in captured.err


def test_missing_file_is_rejected(capsys):
    assert execute(["read", "there-is-none.txt"]) is ExitCode.BAD_INPUT
    assert "there-is-none.txt: no such file or directory" in capsys.readouterr().err


def test_oversized_input_is_rejected(tmp_path, monkeypatch, capsys):
    monkeypatch.setattr("_mcast_site.ingest.file_parser.MAX_OUTPUT_BYTES", 1000)
    file = tmp_path / "n1.txt"
    file.write_text("x" * 1001, encoding="utf-8")
    assert execute(["read", str(file)]) is ExitCode.BAD_INPUT
    assert "is too large" in capsys.readouterr().err


def test_a_capture_of_an_unsupported_link_type_is_rejected(tmp_path, capsys):
    file = tmp_path / "n1.pcap"
    file.write_bytes(bytes.fromhex("d4c3b2a1") + bytes(20))
    assert execute(["read", str(file)]) is ExitCode.BAD_INPUT
    assert "n1.pcap: " in capsys.readouterr().err


@pytest.mark.parametrize("encoding", ["utf-8", "utf-16", "latin-1"])
def test_standard_input_in_any_encoding(encoding, monkeypatch, capsys):
    text = "Müller schrieb:\n\n" + (SAMPLES / "kernel-log.txt").read_text(encoding="utf-8")
    stdin = io.TextIOWrapper(io.BytesIO(text.encode(encoding)))
    monkeypatch.setattr(sys, "stdin", stdin)
    assert execute(["read", "-"]) is ExitCode.FAILED
    out = capsys.readouterr().out
    assert out.startswith("standard input\n")
    assert "the group table of br0 was full (512 groups)" in out


def test_json_output_includes_parsed_facts(capsys):
    assert execute(["read", "--json", str(SAMPLES / "mail.txt")]) is ExitCode.FAILED
    data = json.loads(capsys.readouterr().out)
    assert data["verdict"] == "probable cause: snooping without a querier"
    best = data["causes"][0]
    assert best["cause"] == "snooping-without-querier"
    assert best["score"] == sum(evidence["weight"] for evidence in (*best["supports"], *best["against"]))
    assert best["supports"][0]["lines"][0].endswith("mail.txt:11-14")
    (file,) = data["files"]
    assert [section["what"] for section in file["sections"]] == ["omping", "show igmp-snooping vlans (Junos)"]
    assert file["not_understood"][0] == {
        "line": 1,
        "text": "Hi support, our cluster dies after some minutes. We ran this:",
    }
    facts = [fact for section in file["sections"] for fact in section["facts"]]
    assert facts[1]["fact"] == "ProbeFigures"
    assert (facts[1]["cast"], facts[1]["received"], facts[1]["at"]["line"]) == ("multicast", 264, 12)


@pytest.mark.slow
def test_every_fact_kind_is_json_serialisable(capsys):
    for path in sorted(SAMPLES.iterdir()):
        if path.suffix in {".txt", ".json"}:
            execute(["read", "--json", str(path)])
            assert json.loads(capsys.readouterr().out)["files"]


def test_all_option_shows_omitted_details(capsys):
    execute(["read", str(SAMPLES / "asmping-blocked.txt"), str(SAMPLES / "iptables-S.txt")])
    short = capsys.readouterr().out
    execute(["read", "--all", str(SAMPLES / "asmping-blocked.txt"), str(SAMPLES / "iptables-S.txt")])
    assert len(capsys.readouterr().out) >= len(short)


def test_output_matches_documented_transcript(tmp_path, monkeypatch, capsys):
    document = (Path(__file__).parents[4] / "docs/guides/diagnosing.md").read_text(encoding="utf-8")
    shown = document.partition("    $ mcast read complaint.txt\n")[2].partition("    ...\n")[0]
    (tmp_path / "complaint.txt").write_bytes((SAMPLES / "mail.txt").read_bytes())
    monkeypatch.chdir(tmp_path)
    assert execute(["read", "complaint.txt"]) is ExitCode.FAILED
    expected = "".join(line.removeprefix("    ") for line in shown.splitlines(keepends=True))
    assert expected
    assert capsys.readouterr().out.startswith(expected)


def test_accept_all_firewall_is_recognised(tmp_path, capsys):
    file = tmp_path / "rules.txt"
    file.write_text("-P INPUT ACCEPT\n-P FORWARD ACCEPT\n-P OUTPUT ACCEPT\n", encoding="utf-8")
    assert execute(["read", str(file)]) is ExitCode.PASSED
    assert "no fault found" in capsys.readouterr().out


@pytest.mark.parametrize(("value", "is_coloured"), [("", True), ("1", False)])
def test_only_a_value_in_no_color_disables_colour(monkeypatch, value, is_coloured):
    monkeypatch.setattr(sys.stdout, "isatty", lambda: True)
    monkeypatch.setenv("NO_COLOR", value)
    assert painter().on is is_coloured
