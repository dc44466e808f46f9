"""Configuration parsers for each family of switch platforms.

The parsers follow these vendor behaviours, besides those in docs/reference/input.md:

- The negations of ``filter-unknown-mcast`` and of Huawei's ``multicast drop-unknown`` restore the default,
  which does not always flood.
- Without a snooping statement, a VLAN does not snoop on Junos with ELS, or on AOS-CX before release 10.16.
- If the file names its release, a port without VLAN settings is routed on Junos. The same applies on NX-OS,
  Dell OS9 and AOS-CX if other ports have ``switchport`` or ``no routing``.
- A port with trunk settings but no mode is an access port on NX-OS and EOS. On IOS, its mode is negotiated.
- A switch port of NX-OS without ``no shutdown`` is down if a comparable port has that line, the file names
  its release, and no switch port has ``shutdown``.
- On RouterOS, a port that is in no active bridge is routed, and ``l2mtu`` limits the size of bridged frames.
  Before release 7.16, a VLAN interface is down unless its bridge is a tagged member of the VLAN.
- On IOS, NX-OS and Comware, a member's VLAN setting that contradicts its LAG is an assumption, because it can
  suspend the member. On AOS-CX and RouterOS, a LAG has the smallest MTU of its members.
- A trunk has the spanning tree delay of the VLAN in which it blocks longest. A BPDU filter removes the delay
  only on ProCurve and AOS-CX. On Junos with ELS, only the interfaces that the protocol lists take part in the
  spanning tree.
"""
