"""Find the settings in a cluster.conf that the plan does not model.

Every element and attribute is reported, unless its row in ``corosync_keys`` shows that it is modelled or
has no effect.
"""

from collections.abc import Iterator

from _mcast.config.corosync_keys import CMAN_ROOT, KeyUse, find_key
from .cluster_conf import Element
from .gaps import REPEATED, SECOND_LINK, Audit, Gap, Setting, quote, setting_gap


def audit(root: Element) -> Audit:
    """Return the settings in a parsed cluster.conf that the simulation does not model."""
    elements = (root, *root.find("cman"), *root.find("totem"))
    settings = {
        key: Setting(element.line, value) for element in elements for key, value in element.attributes.items()
    }
    # cman encrypts with the cluster name as its key unless secauth is off.
    is_plain = "secauth" in settings and settings["secauth"].value == "off"
    return Audit(
        gaps=tuple(_element_gaps(root, CMAN_ROOT)),
        settings=settings,
        addresses=tuple(
            Setting(node.line, node.attributes.get("name", "")) for node in root.find("clusternode")
        ),
        encryption=("none", "none") if is_plain else ("cman", "cman"),
    )


def _element_gaps(element: Element, path: str) -> Iterator[Gap]:
    for name, value in element.attributes.items():
        if gap := setting_gap(path, name, Setting(element.line, value), "attribute"):
            yield gap
    seen: set[str] = set()
    for child in element.children:
        child_path, text = f"{path}.{child.name}", quote(child.name)
        header = find_key(child_path)
        if header is not None and header.use in {KeyUse.NEUTRAL, KeyUse.IRRELEVANT}:
            continue
        if child.name in {"altname", "altmulticast"}:
            yield Gap(line=child.line, text=text, reason=SECOND_LINK)
        elif child.name == "quorumd":
            reason = "the quorum disk and its votes are not modelled"
            yield Gap(line=child.line, text=text, reason=reason)
        elif header is None:
            yield Gap(line=child.line, text=text, reason="this element is not modelled")
        elif child.name in seen and child.name != "clusternode":
            yield Gap(line=child.line, text=text, reason=REPEATED)
        else:
            yield from _element_gaps(child, child_path)
        seen.add(child.name)
