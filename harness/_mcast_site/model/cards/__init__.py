"""The network cards of the hosts, and the switch ports that they use.

``placement.place_cards`` places all cards of a site together, because a choice for one interface at a time
cannot show that a described port remains unassigned. The cards of a host get their ports in this order:

1. A port that names a card belongs to that card, even if it is misconfigured or shut down.
2. A port that names a bond, a bridge, an address or a link belongs to the cards below it.
3. Each other card gets the port whose VLANs, tagging and link aggregation fit best. Among equally fitting
   ports, the description with the highest ``Certainty`` wins.
4. A card that still has no port gets a remaining port of its host, even in the wrong VLAN.

The callers cannot share ``SiteWiring`` instead: the importer would have to invent addresses, and the
diagnosis may not import it. They can still differ in the VLAN that they expect if neither an address nor a
tag shows it, and in how long a cable stays after its description has changed. A test compares their ports.
"""
