"""Debian nodes that run the real systemd and journal in namespaces of this host's kernel.

``sandbox`` starts a lab and removes it. The other modules run inside the lab: ``node`` boots a single host,
``cluster`` operates the hosts of a generated site, and ``recording`` collects a healthy cluster.

The image comes from the product, but the boot is independent of ``init`` on purpose. These nodes are the
reference for a customer's journal, so they need the units' sandboxes, a new uptime at each boot, and no unit
of the product's labs.

The nodes have no udev, no watchdog and an empty kernel log. They see the host's statistics of load, memory
and the receive backlog. The isolation prevents accidents, and is not suitable for untrusted programs.
"""
