"""Pages contain their own styles and scripts, and escape all the text that they show."""

import json
import re

from _mcast.reporting.html.templating import render_template

MARKUP = "</script></title><script>alert(1)</script><img src=x onerror=alert(1)>&\"'"


def test_markup_in_text_is_escaped():
    page = render_template("base.html", title=MARKUP, data=[MARKUP])
    assert "<img" not in page
    assert page.count("</script>") == 1


def test_embedded_json_data_round_trips():
    found = re.search(
        r'<script type="application/json" id="data">(.*?)</script>',
        render_template("base.html", title="", data=[MARKUP]),
    )
    assert found is not None
    assert json.loads(found[1]) == [MARKUP]


def test_page_references_no_external_resources():
    page = render_template("base.html", title="")
    assert "default-src 'none'" in page.replace("&#39;", "'")
    assert not re.search(r"https?:|url\(|@import", page)
