"""The shell scripts that install a change on a booted host, reload it and list its state."""

import shlex

from _mcast_site.ingest.configs.linux.running_state import SHAPERS

FOLDER = "/var/lib/mcast"
"""The folder with the scripts, the ``new`` files, and the lists ``removed``, ``watched`` and ``units``."""
MARKS = f"{FOLDER}/marks"
"""The folder with one file for each traced command. The command empties its file when it runs."""
INSTALL, RELOAD, WATCH, INSPECT = "install", "reload", "watch", "inspect"
HAS_RULES, DENIES = "firewall has rules", "firewall denies by default"
IPV6 = "IPv6 "
"""The prefix of the two lines above for the IPv6 rules."""
RATE_LIMIT, READ, INTERFACE, ROUTE, PENDING = "limit ", "read ", "interface ", "route ", "pending "
"""The prefixes of the other lines that ``INSPECT`` prints."""
RAN = "ran "
"""The prefix of the name of each file in ``MARKS`` that is empty."""
STATIC = "static "
"""The prefix of the neighbour and FDB entries that bind an address to a host or a port."""
SYSCTL = "sysctl"
"""Precedes the network sysctls, like a command of ``LISTINGS``. Secret keys are omitted."""
UNITS, ABSENT_UNITS = "units", "absent units"
"""Precede the properties of the listed units, and the names of the missing units that others refer to."""
PATH_LISTINGS = (
    "ip route show table all",
    "ip -6 route show",
    "ip rule show",
    "bridge -compressvlans vlan show",
)
LISTINGS = (
    "ip -d address show",
    *PATH_LISTINGS,
    "nft -s list ruleset",
    "iptables-nft-save",
    "ip6tables-nft-save",
    "iptables-legacy-save",
    "ip6tables-legacy-save",
)
"""The commands whose output ``INSPECT`` prints, with the command and a colon before each line."""
_WITH_CARRIER = "s/NO-CARRIER/LOWER_UP/; s/state disabled/state forwarding/; s/ linkdown//"
"""Hides the lab's unplugged cards. The model derives the carrier from the switch ports."""

SCRIPTS = {
    INSTALL: f"""set -e
cd {FOLDER}
xargs -r -d '\\n' rm -f < removed
if [ -d new ]; then
    (cd new; find . ! -type d -print0 | tar -c --null -T -) | tar -x -C /
fi
systemctl daemon-reload
udevadm control --reload || true
systemctl restart systemd-sysctl || true
sh {RELOAD}
systemctl --no-block restart corosync || true
""",
    RELOAD: """for unit in nftables netfilter-persistent ufw pve-firewall; do
    if systemctl -q is-enabled $unit; then systemctl restart $unit; fi
done
systemctl try-reload-or-restart frr 2> /dev/null
if systemctl -q is-active systemd-networkd; then networkctl reload; fi
if command -v netplan > /dev/null; then netplan apply; fi
if systemctl -q is-active NetworkManager; then
    systemd-tmpfiles --create --prefix=/etc/NetworkManager
    nmcli connection reload; nmcli networking off; nmcli networking on
fi
if command -v ifreload > /dev/null; then ifreload -a; else systemctl try-restart networking; fi
exit 0
""",
    # The access times show which files the next boot reads.
    WATCH: f"xargs -r -d '\\n' touch -c -a -d @0 < {FOLDER}/watched\n",
    # The access times come first, because the other commands read files too.
    INSPECT: f"""\
xargs -r -d '\\n' stat -c '%X %n' < {FOLDER}/watched 2> /dev/null | sed -n 's/^[1-9][0-9]* /{READ}/p'
test -e /etc/network/interfaces.new || echo {READ}/etc/network/interfaces.new  # The boot has moved it.
find {MARKS} -type f -empty -printf '{RAN}%f\\n' 2> /dev/null
xargs -r -d '\\n' systemctl show -- < {FOLDER}/units | sed 's/^/{UNITS}:/'
systemctl list-units --all --state=not-found --plain --no-legend | sed 's/ .*//; s/^/{ABSENT_UNITS}:/'
summarise_rules() {{
{{ nft -s list ruleset; $1-save; $1-legacy-save; }} 2> /dev/null | awk -v other="$2" -v prefix="$3" '
    /^table / {{ skip = $2 == other }}
    /^\\*/ {{ skip = 0 }}
    skip {{ next }}
    /hook input.*policy drop|^:INPUT DROP|^-A [^ ]+ -j (DROP|REJECT)|^\\t\\t(counter )?(drop|reject)/ {{
        print prefix "{DENIES}"
    }}
    /^-A |^\\t\\t/ && !/^\\t\\ttype / {{ print prefix "{HAS_RULES}" }}
    /limit rate|-m (hashlimit|limit|statistic)|quota/ && !/LOG|log/ {{
        print "{RATE_LIMIT}" prefix (++limits)
    }}
' | sort -u
}}
summarise_rules iptables ip6 ''
summarise_rules ip6tables ip '{IPV6}'
tc qdisc show | awk '$2 ~ /^({"|".join(sorted(SHAPERS))})$/ {{ print "{RATE_LIMIT}" $2, ++queues[$2] }}'
grep -hx sleep /proc/[0-9]*/comm 2> /dev/null | awk '{{ print "{PENDING}sleep", NR }}'
ls /run/systemd/transient 2> /dev/null | awk '/[.]timer$/ {{ print "{PENDING}timer", ++timers }}'
ip -o link show up | sed -nE 's/^[0-9]+: ([^:@]+).* (master [^ ]+).*/{INTERFACE}\\1 \\2/p'
ip -br link show up | sed -E 's/^([^@ ]+).*/{INTERFACE}\\1 up/'
ip -o address show scope global | awk '{{ print "{INTERFACE}" $2, "address", $4 }}'
{{ ip route; ip -6 route; }} | awk '$2 == "via" {{ print "{ROUTE}" $1, $2, $3 }}'
ip neigh show nud permanent | awk '{{ print "{STATIC}neighbour", $1, "at", $5 }}'
bridge fdb show | awk '/ static/ {{ print "{STATIC}FDB entry", $1, "on", $3 }}'
grep -rsx '[-0-9a-z_,[:blank:]]*' --exclude='*_key' /proc/sys/net | sed 's/^/{SYSCTL}:/'
for command in {shlex.join(LISTINGS)}; do
    $command 2> /dev/null | sed "{_WITH_CARRIER}; s/^/$command:/"
done
""",
}
