"""A patch applies whichever line endings it and its file have."""

import pytest

from _mcast_site.model.patches import apply_hunks, find_hunks, format_patch, parse_patch

OLD = "auto eno2.21\niface eno2.21 inet static\n    mtu 1500"
NEW = "auto eno2.20\niface eno2.20 inet static\n    mtu 9000"


@pytest.mark.parametrize("last", ["", "\n"])
@pytest.mark.parametrize("of_file", ["\n", "\r\n"])
@pytest.mark.parametrize("of_patch", ["\n", "\r\n"])
def test_patched_file_keeps_its_line_endings(of_patch, of_file, last):
    old, new = ((text + last).replace("\n", of_file) for text in (OLD, NEW))
    patch = format_patch("interfaces", find_hunks(old, new)).replace("\n", of_patch)
    assert apply_hunks(old, parse_patch(patch)) == new


def test_patch_of_another_text_is_rejected():
    patch = format_patch("interfaces", find_hunks(OLD, NEW)).replace("\n", "\r\n")
    with pytest.raises(ValueError, match="line 1"):
        apply_hunks(NEW, parse_patch(patch))
