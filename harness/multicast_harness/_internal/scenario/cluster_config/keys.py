"""The keys that corosync 1.4 to 3.1 and cman recognise (corosync.conf(5), votequorum(5), cman(5))."""

from __future__ import annotations


def _words(text: str) -> frozenset[str]:
    return frozenset(text.split())


COROSYNC = {
    "totem": _words(
        """
        version config_version cluster_name cluster_uuid transport ip_version netmtu nodeid
        clear_node_high_bit threads vsftype token token_warning token_coefficient token_retransmit
        token_retransmits_before_loss_const hold consensus join send_join merge downcheck
        fail_recv_const seqno_unchanged_const miss_count_const heartbeat_failures_allowed
        max_network_delay window_size max_messages cancel_token_hold_on_retransmit secauth crypto_model
        crypto_cipher crypto_hash crypto_type crypto_compat keyfile key link_mode knet_mtu
        knet_pmtud_interval knet_compression_model knet_compression_threshold knet_compression_level
        block_unlisted_ips rrp_mode rrp_problem_count_timeout rrp_problem_count_threshold
        rrp_problem_count_mcast_threshold rrp_token_expired_timeout rrp_autorecovery_check_timeout
        """
    ),
    "totem.interface": _words(
        """
        ringnumber linknumber bindnetaddr mcastaddr mcastport ttl broadcast knet_transport
        knet_link_priority knet_ping_interval knet_ping_timeout knet_ping_precision knet_pong_count
        """
    ),
    "nodelist.node": _words("nodeid name quorum_votes"),
    "quorum": _words(
        """
        provider expected_votes votes two_node wait_for_all last_man_standing last_man_standing_window
        auto_tie_breaker auto_tie_breaker_node allow_downscale expected_votes_tracking leaving_timeout
        quorumdev_poll
        """
    ),
    "quorum.device": _words("model timeout sync_timeout votes master_wins"),
    "quorum.device.net": _words(
        """
        tls host port algorithm tie_breaker connect_timeout force_ip_version
        keep_active_partition_tie_breaker
        """
    ),
}
"""The keys that corosync recognises in each section of corosync.conf.

A ``node`` section also accepts ``ring0_addr`` to ``ring7_addr``.
"""

ONLY_KNET = _words("link_mode knet_mtu crypto_model knet_transport linknumber")

CMAN = {
    "cluster": _words("name config_version alias"),
    "cman": _words(
        """
        two_node expected_votes port transport keyfile broadcast cluster_id nodename quorum_dev_poll
        shutdown_timeout ccsd_poll upgrading disable_openais hash_cluster_id disallowed debug
        """
    ),
    "multicast": _words("addr interface ttl"),
    "clusternode": _words("name nodeid votes weight port"),
    "totem": _words(
        """
        version netmtu token token_retransmit token_retransmits_before_loss_const hold consensus join
        send_join merge downcheck fail_recv_const seqno_unchanged_const miss_count_const window_size
        max_messages heartbeat_failures_allowed max_network_delay rrp_mode secauth keyfile vsftype
        threads
        """
    ),
}
"""The attributes that cman recognises on each XML element of cluster.conf."""
