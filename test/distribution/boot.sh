#!/bin/sh
# Usage: boot.sh ROOT. Becomes the systemd of ROOT. machine.ts runs it in new namespaces.
# The kernel's settings are read-only inside, and the host's files and disks are not visible.
set -eu
[ $$ = 1 ] || { echo "boot.sh must be the first process of new namespaces" >&2; exit 2; }
mount --bind "$1" "$1"
cd "$1"
mount -t proc proc proc
mount --bind -o ro proc/sys proc/sys
mount -t sysfs -o ro sysfs sys
mount -t cgroup2 cgroup2 sys/fs/cgroup
mount -t tmpfs -o mode=755 tmpfs run
mount -t tmpfs -o mode=755 tmpfs dev
cp -a /dev/null /dev/zero /dev/full /dev/random /dev/urandom /dev/tty dev
mkdir -p dev/pts dev/shm host
mount -t devpts -o newinstance,ptmxmode=666 devpts dev/pts
ln -s pts/ptmx dev/ptmx
pivot_root . host
umount -l /host
mount --make-rshared /
exec env -i container=odradek-test /usr/bin/setpriv \
  --bounding-set=-sys_module,-sys_time,-sys_boot,-sys_rawio,-syslog,-audit_control,-audit_read \
  /lib/systemd/systemd --unit=multi-user.target
