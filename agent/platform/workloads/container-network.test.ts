import { spawnSync } from 'node:child_process';
import { expect, test } from 'vitest';
import { createNetwork } from './container-network.ts';

test("a container's packets do not reach the node's loopback addresses", () => {
  const [applyRules] = /nft "table [^"]*"/.exec(createNetwork('web'));
  // Two new network namespaces stand for the node and the container. The route sends what a raw socket could.
  const script = `PATH=$PATH:/usr/sbin; bridge=podman1
    mount -t tmpfs none /run; ip netns add container
    inside() { nsenter --net=/run/netns/container "$@"; }
    ip link add $bridge type veth peer name eth0 netns container
    ip link set lo up; ip link set $bridge up; ip address add 10.89.0.1/24 dev $bridge
    inside ip link set eth0 up; inside ip address add 10.89.0.2/24 dev eth0
    for side in env inside; do $side sh -c 'echo 1 >/proc/sys/net/ipv4/conf/all/route_localnet'; done
    inside ip route add 127.0.0.1 via 10.89.0.1
    reaches() { if inside busybox ping -c 1 -W $2 $1 >/dev/null; then echo yes; else echo no; fi; }
    reaches 127.0.0.1 9; ${applyRules}; reaches 127.0.0.1 1; reaches 10.89.0.1 9`;
  const result = spawnSync('unshare', ['--map-root-user', '--net', '--mount', 'sh', '-ec', script], {
    encoding: 'utf8',
  });
  expect(result).toMatchObject({ stdout: 'yes\nno\nyes\n', stderr: '' });
});
