import { join } from 'node:path';
import { afterAll, describe, expect, test } from 'vitest';
import { LAB_DIRECTORY } from '../lan/lab/outer-namespace.ts';
import { waitFor } from '../lan/lab/wait-for.ts';
import { useLan } from '../lan/stage/lan.ts';
import { found, waitForMembers } from '../lan/stage/mesh.ts';
import { laptopPrograms } from '../lan/stage/programs.ts';
import { makeDebianMachine } from './debian-machine.ts';

const SLOW_MS = 900_000;
const NUMBERS = { attic: 21, shed: 22 };

describe('kind debian: stock Debian 13 machines with 512 MB', { timeout: SLOW_MS }, () => {
  const lan = useLan(() => [{ name: 'laptop', ownsKey: true, programs: laptopPrograms() }]);
  const machines = [];
  const sh = async (script) => (await lan.host('laptop').check(['env', '-C', '/srv', 'bash', '-eo', 'pipefail', '-c', script], { timeoutMs: SLOW_MS })).trim();
  const ssh = (name, script) =>
    `ssh -o StrictHostKeyChecking=accept-new -o ConnectTimeout=20 admin@10.77.0.${NUMBERS[name]} sudo sh -e <<'END'\n${script}\nEND`;
  const evidence = () => machines.map((machine) => machine.evidence()).join('\n');
  const eventually = async (script) => (await waitFor(script, { withinMs: SLOW_MS - 60_000, everyMs: 2_000, evidence }, () => sh(script))).value;
  afterAll(() => Promise.all(machines.map((machine) => machine.remove())));

  test('provision installs the agent', async () => {
    const authorizedKey = await lan.host('laptop').readFile('/root/.ssh/id_ed25519.pub');
    for (const [name, number] of Object.entries(NUMBERS))
      machines.push(await makeDebianMachine({ name, number, bridge: lan.lab.bridge, authorizedKey }, join(LAB_DIRECTORY, name)));
    for (const machine of machines) machine.powerOn();
    await found(lan.host('laptop'));
    for (const name of Object.keys(NUMBERS))
      expect(await eventually(ssh(name, 'stat -fc %T /sys/fs/cgroup; cut -d. -f1 /etc/debian_version'))).toBe('cgroup2fs\n13');
    await sh('provision admin@10.77.0.21 admin@10.77.0.22 --accept-new --yes');
    await waitForMembers(lan.host('laptop'), ['laptop', 'attic', 'shed']);
  });

  test('a task is stopped at its memory limit, and the agent is not', async () => {
    expect(await sh('robonet run --on attic --memory 64M -- dd if=/dev/zero of=/dev/null bs=16M count=1 status=none && echo fits')).toBe('fits');
    expect(await sh('! robonet run --on attic --memory 64M -- dd if=/dev/zero of=/dev/null bs=200M count=1 2>&1')).toMatch(/memory/);
    expect(await sh(ssh('attic', 'systemctl show --value -p NRestarts robonet'))).toBe('0');
  });

  test('a plugin runs', async () => {
    await sh('robonet plugin new greet; robonet plugin install ./greet --on attic');
    expect(await sh('robonet run --skill greet Ada')).toBe('Hello, Ada, from attic');
  });

  test('a service runs a program from its home folder, also after a daemon-reload', async () => {
    await sh(
      `robonet service run web --on attic --port 8080 --health / -- sh -c 'echo up > index.html; cp /usr/bin/busybox .; exec ./busybox httpd -f -p 8080'`,
    );
    await sh(ssh('attic', 'systemctl daemon-reload; pkill -x busybox'));
    expect(await eventually(ssh('shed', 'busybox wget -qO- http://10.77.0.21:8080/'))).toBe('up');
  });

  test('a power cut loses an unsynced file, but no stored object', async () => {
    await sh('head -c 3000000 /dev/urandom > photo.jpg');
    await sh(ssh('attic', 'sysctl -q vm.dirty_writeback_centisecs=0'));
    await sh('robonet store put photo.jpg');
    await sh(ssh('attic', 'echo unsynced > /srv/unsynced'));
    await Promise.all(machines.map((machine) => machine.powerCut()));
    await sh('robonet agent stop');
    for (const machine of machines) machine.powerOn();
    expect(await eventually(ssh('attic', 'robonet store get photo.jpg - | sha256sum'))).toBe(await sh('sha256sum < photo.jpg'));
    expect(await sh(ssh('attic', 'cat /srv/unsynced 2>/dev/null || true'))).toBe('');
    await sh('robonet agent start');
    await waitForMembers(lan.host('laptop'), ['laptop', 'attic', 'shed']);
    expect(await eventually(ssh('shed', 'busybox wget -qO- http://10.77.0.21:8080/'))).toBe('up');
  });
});
