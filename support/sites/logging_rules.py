"""Firewall rules that log, each with the form in which a lab loads it."""

NFT = {
    'tcp dport 23 log prefix "telnet: " drop': "tcp dport 23 drop",
    'tcp dport 23 log level warn prefix "a; b # c } " flags all drop': "tcp dport 23 drop",
    "tcp dport 23 log prefix telnet drop": "tcp dport 23 drop",
    "tcp dport 23 log flags tcp sequence, options flags ip options drop": "tcp dport 23 drop",
    "tcp dport 23  log\tgroup 2  snaplen 64 queue-threshold 4 drop": "tcp dport 23  drop",
    "tcp dport 23 log level audit drop": "tcp dport 23 drop",
    'limit rate 5/minute burst 3 packets counter log prefix "x" accept': (
        "limit rate 5/minute burst 3 packets counter accept"
    ),
    'log prefix "only"': "counter",
    'log prefix "x" comment "do not log this"': 'counter comment "do not log this"',
    "log; tcp dport 22 log accept": "counter ; tcp dport 22 accept",
    "tcp dport 22 counter log # log it": "tcp dport 22 counter counter # log it",
    'iifname "log" jump log-drop': 'iifname "log" jump log-drop',
    "iif eno9 oif != { eno8, eno7 } log drop": "iifname eno9 oifname != { eno8, eno7 } drop",
    "iif lo accept": "iif lo accept",
    'iif "eno9" accept comment "iif 3 expires soon"': 'iifname "eno9" accept comment "iif 3 expires soon"',
}
IPTABLES = {
    '-A INPUT -m limit --limit 5/min -j LOG --log-prefix "a \\" b: " --log-level 7': (
        "-A INPUT -m limit --limit 5/min"
    ),
    "-A INPUT -p tcp --jump LOG --log-tcp-options --log-prefix=x --dport 23": "-A INPUT -p tcp --dport 23",
    "-A INPUT -j NFLOG --nflog-group 2 --nflog-prefix x -m comment --comment y": (
        "-A INPUT -m comment --comment y"
    ),
    "-A INPUT -jLOG --log-uid": "-A INPUT",
    "-A INPUT -j AUDIT --type drop": "-A INPUT",
    '-A INPUT -m comment --comment "was -j LOG --log-uid" -j DROP': (
        '-A INPUT -m comment --comment "was -j LOG --log-uid" -j DROP'
    ),
    "-A INPUT -j LOG_DROP": "-A INPUT -j LOG_DROP",
}
