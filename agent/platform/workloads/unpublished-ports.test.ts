import { spawnSync } from 'node:child_process';
import { expect, test } from 'vitest';
import { networkScript } from './container-network.ts';

test.each([
  ["a task's dynamic user", 61_184, 'sent\nrefused\n'],
  ["one of the node's accounts", 1_000, 'sent\nsent\n'],
])("a packet to a container's unpublished port from %s", (_who, uid, stdout) => {
  const applyRules = networkScript('web', 'isolate');
  const script = `PATH=$PATH:/usr/sbin; bridge=podman1
    ip link add $bridge type veth peer name eth0
    ip link set eth0 up; ip link set $bridge up; ip address add 10.89.0.1/24 dev $bridge
    send() { if echo 2>/dev/null >/dev/udp/10.89.0.2/6379; then echo sent; else echo refused; fi; }
    send; ${applyRules}; send`;
  const words = [`--map-user=${uid}`, '--keep-caps', '--net', 'bash', '-ec', script];
  expect(spawnSync('unshare', words, { encoding: 'utf8' })).toMatchObject({ stdout, stderr: '' });
});
