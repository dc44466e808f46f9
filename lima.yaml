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
    for _ in $(seq 120); do
      script=$(LC_ALL=C.UTF-8 findmnt --list --noheadings --output TARGET --types virtiofs,fuse.sshfs |
        while IFS= read -r folder; do
          if [ -d "$folder/harness/multicast_harness" ]; then printf '%s\n' "$folder/.ci/provision"; break; fi
        done)
      [ -z "$script" ] || exec "$script" '{{.User}}' /opt/multicast-harness
      sleep 1
    done
    echo "the repository is not mounted; start the machine with --mount" >&2
    exit 1
