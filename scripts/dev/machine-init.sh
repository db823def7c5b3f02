#!/bin/busybox sh
# The init of the virtual machine that machine.js starts. It mounts a writable overlay over the host's read-only files,
# and cgroup v2 with all controllers.

/bin/busybox mkdir -p /proc /sys /dev /host /disk /new
/bin/busybox --install -s /bin
mount -t proc none /proc
mount -t sysfs none /sys
mount -t devtmpfs none /dev
modprobe -a crc32c_generic virtio_pci virtio_blk 9pnet_virtio 9p ext4 overlay
mount -t 9p -o ro,trans=virtio,version=9p2000.L,msize=512000,cache=loose host /host
mount -t ext4 /dev/vda /disk
mkdir /disk/files /disk/work /disk/tmp
chmod 1777 /disk/tmp
mount -t overlay -o lowerdir=/host,upperdir=/disk/files,workdir=/disk/work none /new
for place in /proc /sys /dev; do mount --move $place /new$place; done
# Container images need a directory that is not itself on overlayfs.
mount --bind /disk/tmp /new/var/tmp
mkdir -p /new/dev/pts /new/dev/shm /new/lib/modules
mount -t devpts -o mode=620,ptmxmode=666 none /new/dev/pts
mount -t tmpfs none /new/dev/shm
mount -t cgroup2 none /new/sys/fs/cgroup
ifconfig lo 127.0.0.1 up
stty -F /new/dev/ttyS0 -opost
cp /command /new/dev/shm/command
exec switch_root /new /bin/sh /dev/shm/command
