"""The status and statistics of corosync's links."""


def statistics(peer, sent, answered, received, times_up=1, connected=0):
    values = {"connected": connected, "enabled": 1, "up_count": times_up, "tx_ping_packets": sent}
    values |= {"rx_pong_packets": answered, "rx_ping_packets": received}
    return "".join(f"stats.knet.node{peer}.link0.{name} (u32) = {value}\n" for name, value in values.items())


def status(members):
    return (
        "Quorum information\n------------------\nDate:             Mon Mar  3 12:00:00 2025\n"
        f"Nodes:            {members}\nQuorate:          {'Yes' if members > 1 else 'No'}\n"
    )
