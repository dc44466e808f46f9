"""The command line of MikroTik RouterOS 7, for a switch with one VLAN-filtering bridge."""

import re
import shlex

from benchmarks.agreement.runbook_lab.switches.model import CommandError, Port, Settings, parse_vlans

_Item = dict[str, str]
_ETHERNET = "/interface ethernet"
_VLANS = "/interface bridge vlan"
_MENUS: dict[str, _Item] = {
    # The properties of each menu, with their defaults.
    "/interface bridge port": {"bridge": "", "interface": "", "pvid": "1", "frame-types": "admit-all"},
    _VLANS: {"bridge": "", "tagged": "", "untagged": "", "vlan-ids": ""},
    "/interface bridge": {
        "name": "",
        "admin-mac": "",
        "auto-mac": "yes",
        "vlan-filtering": "no",
        "igmp-snooping": "no",
        "multicast-querier": "no",
    },
    _ETHERNET: {"default-name": "", "l2mtu": "1592", "mtu": "1500"},
    "/interface vlan": {"name": "", "interface": "", "vlan-id": ""},
    "/interface bonding": {
        "name": "",
        "slaves": "",
        "mode": "balance-rr",
        "mtu": "1500",
        "lacp-rate": "30secs",
        "transmit-hash-policy": "layer-2",
    },
    "/ip address": {"address": "", "interface": "", "network": ""},
    "/ip route": {"gateway": ""},
    "/system identity": {"name": ""},
}
_COMMON = {"comment": "", "disabled": "no", "dynamic": "no"}
_LISTS = ("tagged", "untagged", "slaves")


def _assignments(menu: str, text: str) -> _Item:
    values = {}
    for word in shlex.split(text):
        key, equals, value = word.partition("=")
        if word in {"where", "and"}:
            continue
        if not equals or key not in _MENUS[menu] | _COMMON:
            raise CommandError(f"unknown property: {word}")
        values[key] = value
    return values


class RouterOs:
    """The items of each menu. RouterOS applies and saves every command at once."""

    def __init__(self, text: str) -> None:
        self._items: dict[str, list[_Item]] = {menu: [] for menu in _MENUS}
        self._items[_ETHERNET] = [
            self._new(_ETHERNET, {"default-name": f"sfp-sfpplus{n}"}) for n in range(1, 17)
        ]
        self._items["/system identity"] = [self._new("/system identity", {})]
        self._menu = ""
        for line in re.sub(r"\\\n\s*", "", text).splitlines():
            self.enter(line)
        self.end_session()

    @staticmethod
    def _new(menu: str, values: _Item) -> _Item:
        return _MENUS[menu] | _COMMON | values

    @property
    def saved(self) -> list[str]:
        return self.running()

    def end_session(self) -> None:
        self._menu = ""

    def enter(self, line: str) -> str:
        line, menu = line.strip(), self._menu
        if not line or line.startswith("#"):
            return ""
        if line.startswith("/"):
            menu = next((known for known in _MENUS if f"{line} ".startswith(f"{known} ")), "")
            line = line.removeprefix(menu).strip()
            if not line:
                self._menu = menu
                return ""
        if menu and line in {"export", "export terse"}:
            return "\n".join(self._export(menu, is_terse=line != "export"))
        found = re.fullmatch(r"(add|set|remove|enable|disable)(?: \[ ?find(.*?)\])?(.*)", line)
        if not menu or not found:
            raise CommandError("bad or unknown command")
        self._change(menu, found[1], found[2], _assignments(menu, found[3]))
        return ""

    def _change(self, menu: str, verb: str, query: str | None, values: _Item) -> None:
        items = self._items[menu]
        self._check_references(values)
        if verb == "add":
            self._check_duplicates(menu, values)
            items.append(self._new(menu, values))
            return
        if query is None and menu != "/system identity":
            raise CommandError("the command selects no item")
        selected = [item for item in items if _assignments(menu, query or "").items() <= item.items()]
        if not selected:
            # The real command succeeds without any effect.
            raise CommandError("find matches no item")
        for item in selected:
            if verb == "remove":
                items.remove(item)
            else:
                item.update(values if verb == "set" else {"disabled": "yes" if verb == "disable" else "no"})

    def _check_references(self, values: _Item) -> None:
        names = {
            item.get("name") or item.get("default-name") for items in self._items.values() for item in items
        }
        for key in ("interface", "bridge", *_LISTS):
            if unknown := set(values.get(key, "").split(",")) - {"", *names}:
                raise CommandError(f"input does not match any value of {key}: {min(unknown)}")

    def _check_duplicates(self, menu: str, values: _Item) -> None:
        for item in self._items[menu]:
            if menu == _VLANS and parse_vlans(item["vlan-ids"]) & parse_vlans(values["vlan-ids"]):
                raise CommandError("vlan already added")
            if menu == "/interface bridge port" and item["interface"] == values["interface"]:
                raise CommandError("device already added as bridge port")

    def _export(self, menu: str, *, is_terse: bool) -> list[str]:
        lines, defaults = [], self._new(menu, {})
        for item in self._items[menu]:
            changed = {key: value for key, value in sorted(item.items()) if value != defaults[key]}
            verb = "set" if menu == "/system identity" else "add"
            if menu == _ETHERNET:
                verb = f"set [ find default-name={changed.pop('default-name')} ]"
            words = [
                f'{key}="{value}"' if " " in value else f"{key}={value}" for key, value in changed.items()
            ]
            if words:
                lines.append(" ".join([menu, verb, *words] if is_terse else [verb, *words]))
        return lines if is_terse else [menu, *lines]

    def running(self) -> list[str]:
        return sorted(line for menu in _MENUS for line in self._export(menu, is_terse=True))

    def _enabled(self, menu: str) -> list[_Item]:
        return [item for item in self._items[menu] if item["disabled"] == "no"]

    def settings(self) -> Settings:
        settings = Settings()
        pvids = {item["interface"]: int(item["pvid"]) for item in self._enabled("/interface bridge port")}
        tagged: dict[str, set[int]] = {}
        for item in self._enabled(_VLANS):
            for name in item["tagged"].split(","):
                tagged.setdefault(name, set()).update(parse_vlans(item["vlan-ids"]))
        settings.vlans = set(pvids.values()).union(*tagged.values())
        ethernets = {item["default-name"]: item for item in self._items[_ETHERNET]}
        bonds = {item["name"]: item for item in self._items["/interface bonding"]}
        lags = {member: name for name, bond in bonds.items() for member in bond["slaves"].split(",")}
        for name, item in (ethernets | bonds).items():
            members = [ethernets[member] for member in item.get("slaves", name).split(",")]
            lag_mode = "active" if item.get("mode") == "802.3ad" else "static"
            settings.ports[name] = Port(
                description=item["comment"],
                is_enabled=item["disabled"] == "no",
                mtu=min(int(member["l2mtu"]) for member in members),
                untagged=pvids.get(name),
                tagged=frozenset(tagged.get(name, ()) if name in pvids else ()),
                lag=lags.get(name, ""),
                lag_mode=lag_mode if name in bonds else "",
                is_lacp_fast=item.get("lacp-rate") == "1sec",
            )
        interfaces = {item["name"]: int(item["vlan-id"]) for item in self._enabled("/interface vlan")}
        for item in self._enabled("/ip address"):
            settings.addresses[interfaces[item["interface"]]] = item["address"]
        for bridge in self._items["/interface bridge"]:
            if bridge["igmp-snooping"] == "yes":
                settings.snooping = set(settings.vlans)
                if bridge["multicast-querier"] == "yes":  # it sends only untagged queries
                    settings.queriers[1] = ("0.0.0.0", 125)
        return settings
