"""Apply a fix to the files of a site: test its switch commands, patch the hosts' files, and write them.

The network edits cover addresses, VLAN IDs, MTUs, gateways and routes (except in ``route-*`` files), a bond's
mode, ``updelay`` and LACP rate, and a bridge's snooping and querier. Only for ifupdown, they also cover
bridge VLANs, Open vSwitch tags, the ports of bridges and bonds, and a missing VLAN interface. A firewall gets
an accepting rule at the top of a chain, or a port, a protocol, a rich rule or an interface in a zone of
firewalld.
"""
