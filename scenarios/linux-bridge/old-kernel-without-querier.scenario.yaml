# yaml-language-server: $schema=../../schema/scenario.schema.json
scenario: KVM guests lose multicast after 260 s on a bridge with a kernel older than 3.11
source:
  - "Red Hat solution 784373: guests lose multicast with RHEL 6.5 and later kernels"
  - "Linux commit b00589af3b04 (3.11, 3.10.0-47.el7, 2.6.32-431.23.1.el6): flood while no querier is present"
symptom: multicast works for a few minutes, then stops on all nodes
about: >-
  Before Linux 3.11, a bridge filtered multicast whether or not a querier was present. When a kernel update disabled the
  bridge's own querier by default, memberships were no longer refreshed, and guests on the same bridge stopped receiving
  each other's multicast after 260 s.
speed: 100
duration: 300s
network:
  bridges:
    vmbr0: {profile: linux-bridge}
  nodes:
    vm: {count: 4, on: vmbr0}
traffic:
  totem: {group: 239.192.3.20, senders: vm, receivers: vm, rate: 1/s}
variants:
  after-the-upgrade:
    role: fault
    about: The bridge behaves like Linux 3.9 and has no querier, so multicast stops after about 260 s.
    network: {bridges: {vmbr0: null}, switches: {vmbr0: {profile: linux-3.9}}}
    expect:
      - {stops: totem, between: [255s, 272s]}
  multicast-querier:
    fixes: after-the-upgrade
    about: "`echo 1 > /sys/class/net/vmbr0/bridge/multicast_querier` enables the querier, and multicast keeps working."
    network: {switches: {vmbr0: {querier: on}}}
    expect:
      - {deliver: totem, result: all}
    accept:
      - code: profile-value
        subject: linux-3.9/querier_needs_address
        why: A Linux bridge without an address sends its queries from 0.0.0.0.
  multicast-snooping-off:
    fixes: after-the-upgrade
    about: "`echo 0 > /sys/class/net/vmbr0/bridge/multicast_snooping` disables snooping, so multicast is flooded."
    network: {switches: {vmbr0: {snooping: off}}}
    expect:
      - {deliver: totem, result: all}
  newer-kernel:
    role: fix
    about: Linux 3.11 and later flood multicast while there is no querier, so delivery continues.
    expect:
      - {deliver: totem, result: all}
