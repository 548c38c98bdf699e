# PID 1 of a full host until systemd replaces it: provides what systemd-nspawn withholds and a real machine has.
mount --bind /proc/sys/net /proc/sys/net
mount -o remount,bind,rw /proc/sys/net
for hierarchy in /sys/fs/cgroup/*/cgroup.procs; do
  if mountpoint -q "${hierarchy%/*}"; then mount -o remount,bind,rw "${hierarchy%/*}"; fi
done
# Loop devices belong to the kernel, which all hosts share.
mknod /dev/loop-control c 10 237
mknod /dev/btrfs-control c 10 234
for minor in $(seq 0 63); do mknod "/dev/loop$minor" b 7 "$minor"; done
exec /lib/systemd/systemd
