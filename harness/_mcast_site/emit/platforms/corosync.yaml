title: corosync.conf
profiles: []
typed: >-
  in corosync.conf on all nodes (on Proxmox VE 4 and later, in /etc/pve/corosync.conf on one node), and
  increment config_version
versions: []

sources:
  tried: >-
    Tested with corosync 3.1.7 and checked against the corosync.conf(5) manual page
  manuals: >-
    The corosync.conf(5), votequorum(5), corosync-cfgtool(8) and corosync-qdevice(8) manual pages
  cman: >-
    Proxmox VE wiki, Multicast notes (cluster.conf for cman)

changes:
  netmtu:
    - lines: |
        totem {
          netmtu: {mtu}
        }
      undo: restore the previous netmtu value, or remove the setting if there was none
      proof: check the corosync log after the restart
      watch: >-
        a reload does not apply this change, even though it prints "Done"; stop the HA services, then restart
        corosync on all nodes at about the same time
      source: tried
      verified: true
    - lines: <totem netmtu="{mtu}"/>
      undo: restore the previous netmtu value, or remove the setting if there was none
      proof: check the corosync log after the restart
      watch: use this form in the cluster.conf file of cman, inside the cluster element
      source: cman
      verified: true
  ttl:
    lines: |
      totem {
        interface {
          ttl: {ttl}
        }
      }
    undo: restore the previous ttl value, or remove the setting if there was none
    proof: corosync-quorumtool -s (it should list the nodes in all subnets)
    watch: stop the HA services, then restart corosync on all nodes at about the same time
    source: tried
    verified: true
  transport:
    - lines: |
        totem {
          transport: {transport}
        }
      undo: |
        totem {
          transport: udp
        }
      proof: corosync-cfgtool -s
      shows: transport {transport}
      watch: >-
        every node needs a nodelist entry with ring0_addr; a reload does not apply this change, even though it
        prints "Done"; stop the HA services, then restart corosync on all nodes at about the same time
      source: tried
      verified: true
    - lines: <cman transport="udpu"/>
      undo: remove the transport attribute from the cman element
      proof: pvecm status
      watch: >-
        use this form in the cluster.conf file of cman, and leave the other attributes of the cman element
        unchanged
      source: cman
      verified: true
  multicast address:
    lines: |
      totem {
        interface {
          mcastaddr: {group}
        }
      }
    undo: restore the previous multicast address
    proof: ip maddr show
    shows: "{group}"
    watch: >-
      a reload does not apply this change, even though corosync-cmapctl shows the new value; stop the HA
      services, then restart corosync on all nodes at about the same time
    source: tried
    verified: true
  one configuration:
    lines: install the same file on all nodes
    undo: restore the node's previous file
    proof: md5sum /etc/corosync/corosync.conf on each node
    watch: restart corosync on the node whose configuration was different
    source: tried
    verified: true
  cluster timers:
    lines: "{edit}"
    undo: "{edit_undone}"
    proof: corosync-cmapctl runtime.config.totem.token
    watch: run corosync-cfgtool -R to apply the change without a restart
    source: manuals
    verified: true
  cluster links:
    lines: "{edit}"
    undo: "{edit_undone}"
    proof: corosync-cfgtool -s (every link should be connected to every node)
    watch: >-
      run corosync-cfgtool -R to apply the change without a restart; a removed setting can keep its value until
      corosync restarts, so then restart it on one node at a time
    source: manuals
    verified: true
  link mode:
    lines: "{edit}"
    undo: "{edit_undone}"
    proof: corosync-cmapctl totem.link_mode
    watch: stop the HA services, then restart corosync on one node at a time
    source: manuals
    verified: true
  quorum rules:
    lines: "{edit}"
    undo: "{edit_undone}"
    proof: corosync-quorumtool -s (compare the votes and flags on all nodes)
    watch: >-
      a reload does not apply all quorum options, and nodes with different options can disagree about quorum;
      stop the HA services, stop corosync on all nodes, and then start it again
    source: manuals
    verified: true
  quorum device:
    lines: "{edit}"
    undo: "{edit_undone}"
    proof: corosync-quorumtool -s
    shows: Qdevice
    watch: >-
      first install corosync-qnetd on the server and corosync-qdevice on every node, and set up their
      certificates; stop the HA services, restart corosync on all nodes, and then start corosync-qdevice (on
      Proxmox VE, pvecm qdevice setup ADDRESS adds the device section and the certificates)
    source: manuals
    verified: true
