name: site
topology:
  nodes:
    sw1:
      kind: ceos
    sw2:
      kind: cisco_n9kv
    n1:
      kind: linux
  links:
    - endpoints: ["sw1:eth1", "n1:eth1"]
      mtu: 9000
    - type: veth
      endpoints:
        - node: sw1
          interface: eth2
        - node: sw2
          interface: eth3
