site_name: multicast-harness
site_description: Reproduce, explain and fix multicast faults in cluster networks.
site_dir: build/site
use_directory_urls: false # The pages also work when opened from disk.
strict: true
hooks: [docs/tools/site_hooks.py]
theme: {name: readthedocs, highlightjs: false, navigation_depth: 2}
extra_css: [docs/tools/site.css]
validation: {omitted_files: warn, absolute_links: warn, unrecognized_links: warn, anchors: warn}
not_in_nav: docs/internals/decisions/0*.md

nav:
  - Overview: README.md
  - Tutorial: docs/guides/tutorial.md
  - Test in CI:
      - docs/guides/ci.md
      - docs/guides/exploring.md
      - docs/guides/testing-programs.md
      - docs/guides/node-faults.md
      - docs/guides/fault-search.md
      - docs/guides/real-switches.md
      - docs/guides/calibrating.md
      - examples/README.md
  - Reproduce a fault:
      - docs/guides/collecting.md
      - docs/guides/diagnosing.md
      - docs/guides/replicas.md
      - docs/guides/listening.md
      - docs/guides/probe-tools.md
      - docs/guides/faults.md
  - Validate a change:
      - docs/guides/importing.md
      - docs/guides/check-change.md
      - docs/guides/tickets.md
      - docs/guides/audit.md
  - Labs and reports:
      - docs/guides/explain.md
      - docs/guides/reports.md
      - docs/guides/persistent-labs.md
      - docs/guides/virtual-time.md
      - docs/guides/mininet.md
  - Reference:
      - docs/reference/commands.md
      - docs/reference/command-line.md
      - docs/reference/scenario-reference.md
      - docs/reference/partitions.md
      - docs/reference/clusters.md
      - docs/reference/installed-corosync.md
      - docs/reference/kronosnet.md
      - docs/reference/quorum.md
      - docs/reference/fencing.md
      - docs/reference/causes.md
      - docs/reference/diagnosis-input.md
      - docs/reference/logs.md
      - docs/reference/assumptions.md
      - docs/reference/change-rules.md
      - docs/reference/ticket-syntax.md
      - docs/reference/platforms.md
      - docs/reference/switch-configurations.md
      - docs/reference/port-selection.md
      - docs/reference/formats.md
      - docs/reference/python-api.md
      - docs/reference/requirements.md
      - docs/reference/limits.md
      - docs/reference/performance.md
      - docs/reference/glossary.md
      - CHANGELOG.md
  - Internals:
      - ARCHITECTURE.md
      - docs/internals/subsystems.md
      - docs/internals/extending.md
      - docs/internals/kernel-quirks.md
      - docs/internals/decisions/README.md
      - CONTRIBUTING.md
