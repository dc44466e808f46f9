scenario: Corosync does not start after an upgrade, because its token timeout is too short
source: Observed with corosync 3.1.7 from Debian 12, and 3.1.9 from Debian 13
about: Corosync derives kronosnet's ping timers from the token timeout, and only the new version rejects them.
symptom: The cluster service fails after an upgrade, although its configuration has not changed.
duration: 8s
images:
  old: {debian: bookworm, packages: [corosync]}
  new: {debian: trixie, packages: [corosync]}
network:
  switches: {sw1: {profile: class-d}}
  nodes:
    n: {count: 2, on: sw1, image: new}
programs:
  corosync:
    run: [sh, -c, 'sed "s/TOKEN/$TOKEN/" /etc/template > /etc/corosync/corosync.conf; exec corosync -f']
    env: {TOKEN: 300}
    files: {/etc/template: corosync.conf.in}
variants:
  before-upgrade:
    role: control
    network: {nodes: {n: {image: old}}}
    expect:
      - {prints: corosync, line: 'Members\[2\]'}
  upgraded:
    role: fault
    expect:
      - {prints: corosync, line: 'knet_link_set_ping_timers .* failed'}
      - {exits: corosync, status: 8}
  longer-token:
    role: fix
    programs: {corosync: {env: {TOKEN: 1000}}}
    expect:
      - {prints: corosync, line: 'Members\[2\]'}
