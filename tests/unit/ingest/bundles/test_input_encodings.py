"""Text in an unsupported encoding is rejected with the cause, wherever the file is."""

import gzip
import zipfile

import pytest

from _mcast.errors import ScenarioError
from _mcast.scenario.cluster_config.read import read
from _mcast_site.ingest.bundles import InputFileError, open_inputs
from support.sites.encodings import UNSUPPORTED_ENCODINGS
from tests.unit.ingest.bundles.bundle_samples import COROSYNC, SWITCH


@pytest.mark.parametrize(("mark", "encoding"), UNSUPPORTED_ENCODINGS)
@pytest.mark.parametrize("name", ["sw1.cfg", "corosync.log"])
@pytest.mark.parametrize("argument", ["file", "folder", "archive", "compressed"])
def test_unsupported_encoding_is_an_error_and_is_never_skipped(tmp_path, mark, encoding, name, argument):
    data = f"{mark}! 交换机\n{SWITCH}".encode(encoding)
    folder = tmp_path / "site"
    folder.mkdir()
    (folder / name).write_bytes(data)
    (folder / "corosync.conf").write_text(COROSYNC, encoding="utf-8")
    (tmp_path / f"{name}.gz").write_bytes(gzip.compress(data))
    with zipfile.ZipFile(tmp_path / "site.zip", "w") as archive:
        archive.writestr(name, data)
        archive.writestr("corosync.conf", COROSYNC)
    paths = {"file": f"site/{name}", "folder": "site", "archive": "site.zip", "compressed": f"{name}.gz"}

    with pytest.raises(InputFileError, match=rf"{name}\S* is encoded in UTF-32, .*; save it as UTF-8"):
        open_inputs([str(tmp_path / paths[argument])], skip_damaged=True)


@pytest.mark.parametrize(
    "data",
    [
        b"\0\0\0Jan  5 09:00:00 n1 kernel: up\n",
        b"\0\0\0 ftypisom",
        b"\x02\0\0\0" + "tty1".encode("utf-16-le"),
    ],
    ids=["log after a crash", "video", "binary records"],
)
def test_other_files_with_nul_bytes_are_not_an_encoding_error(tmp_path, data):
    (tmp_path / "file").write_bytes(data)

    assert len(open_inputs([str(tmp_path)]).members) == 1


@pytest.mark.parametrize("encoding", ["utf-8", "utf-16-le", "utf-16-be"])
def test_text_and_lines_follow_the_byte_order_mark(tmp_path, encoding):
    (tmp_path / "sw1.cfg").write_bytes(f"\ufeff{SWITCH}".encode(encoding))

    (member,) = open_inputs([str(tmp_path)]).members

    assert member.text() == SWITCH
    assert list(member.lines()) == SWITCH.splitlines()


@pytest.mark.parametrize(("mark", "encoding"), UNSUPPORTED_ENCODINGS)
def test_cluster_configuration_of_a_scenario_is_rejected_with_the_cause(tmp_path, mark, encoding):
    file = tmp_path / "corosync.conf"
    file.write_bytes((mark + COROSYNC).encode(encoding))

    with pytest.raises(ScenarioError, match="save it as UTF-8"):
        read(file.read_bytes(), file)
