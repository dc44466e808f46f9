# Isolates a node from the host and starts its systemd. node.py runs this script in the node's new namespaces.
#
# Arguments: the root folder, the host name, the boot ID, and the capabilities that the node keeps.
set -eu
[ $$ = 1 ]
cd "$1"
mount --bind . .
cd "$1"
echo "$2" >/proc/sys/kernel/hostname

mount -t tmpfs -o mode=755,nosuid,nodev tmpfs run
mount -t tmpfs -o mode=755,nosuid tmpfs dev
mknod -m 666 dev/null c 1 3
mknod -m 666 dev/zero c 1 5
mknod -m 666 dev/full c 1 7
mknod -m 666 dev/random c 1 8
mknod -m 666 dev/urandom c 1 9
mknod -m 666 dev/tty c 5 0
mknod -m 644 dev/kmsg c 1 3 # a null device, because the kernel log belongs to the host
mkdir dev/pts dev/shm
mount -t devpts -o newinstance,ptmxmode=666,mode=620,gid=5 devpts dev/pts
ln -s pts/ptmx dev/ptmx
mount -t tmpfs -o mode=1777,nosuid,nodev tmpfs dev/shm

mount -t sysfs -o ro,nosuid,nodev,noexec sysfs sys
mount -t cgroup2 -o nosuid,nodev,noexec cgroup2 sys/fs/cgroup # shows only the node's own cgroup

# The only writable kernel settings are those of the node's network namespace.
mount -t proc -o nosuid,nodev,noexec proc proc
mount --bind proc/sys/net proc/sys/net
for path in sys sysrq-trigger acpi bus driver fs irq mtrr scsi; do
    [ -e "proc/$path" ] || continue
    mount --rbind "proc/$path" "proc/$path"
    mount -o remount,bind,ro "$1/proc/$path"
done
mount --bind dev/null proc/kmsg
echo "$3" >run/boot_id
mount --bind -o ro run/boot_id proc/sys/kernel/random/boot_id

pivot_root . mnt
cd /
hash -r
umount --lazy /mnt
mount --make-rshared /

# The lab now connects the node's cards.
echo ready
read -r _
exec setpriv --bounding-set="$4" env -i container=mcast-lab /lib/systemd/systemd </dev/null >/dev/null 2>&1
