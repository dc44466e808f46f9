"""A capture in pcapng format is rejected with the commands that convert it."""

import pytest

from _mcast_site.ingest.bundles import InputFileError, open_inputs
from _mcast_site.ingest.file_parser import FileParser


@pytest.mark.parametrize(("name", "converted"), [("a.pcapng", "a.pcap"), ("a.pcap", "a.converted.pcap")])
def test_pcapng_error_suggests_a_different_file_name(tmp_path, monkeypatch, name, converted):
    monkeypatch.chdir(tmp_path)
    (tmp_path / name).write_bytes(bytes.fromhex("0a0d0d0a") + bytes(24))
    (member,) = open_inputs([name]).members

    with pytest.raises(InputFileError, match=f"convert it with editcap -F pcap {name} {converted},"):
        FileParser().output(member)
