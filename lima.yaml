# A virtual machine for running scenarios, based on the official Debian images. In a clone of the repository, run:
#
#     limactl start --name mcast --mount "$PWD:w" lima.yaml
#     limactl shell mcast bash -lc 'make scenarios'
minimumLimaVersion: 1.0.0
images:
- location: https://cloud.debian.org/images/cloud/bookworm/latest/debian-12-genericcloud-amd64.qcow2
  arch: x86_64
- location: https://cloud.debian.org/images/cloud/bookworm/latest/debian-12-genericcloud-arm64.qcow2
  arch: aarch64
mountTypesUnsupported: [9p] # Debian's cloud kernel does not support 9p
cpus: 2
memory: 2GiB
disk: 10GiB
containerd:
  system: false
  user: false
provision:
- mode: system
  script: |
    #!/bin/sh
    set -eu
    # With some mount types, Lima mounts the repository only after this script has started.
    timeout 120 sh -c 'until [ -x "$0" ]; do sleep 1; done' "$LIMA_CIDATA_MOUNTS_0_MOUNTPOINT/.ci/provision"
    exec "$LIMA_CIDATA_MOUNTS_0_MOUNTPOINT/.ci/provision" "$LIMA_CIDATA_USER" /opt/multicast-harness
