title: Pacemaker
profiles: []
typed: as root on one node
versions: []

sources:
  manuals: >-
    The pacemaker-fenced(7) manual page of Pacemaker 2.1.5, and pcs(8)

changes:
  fence delay:
    lines: pcs stonith update {device} pcmk_delay_base={seconds}s
    undo: pcs stonith update {device} pcmk_delay_base={seconds_before}s
    proof: pcs stonith config {device}
    shows: pcmk_delay_base={seconds}s
    watch: >-
      if one device fences several nodes, specify a node map such as pcmk_delay_base="NODE:{seconds}s"
      instead, because a plain value delays the fencing of all of them
    source: manuals
    verified: true
