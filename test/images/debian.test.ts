import { join } from 'node:path';
import { afterAll, describe, expect, test } from 'vitest';
import { LAB_DIRECTORY } from '../lan/lab/outer-namespace.ts';
import { waitFor } from '../lan/lab/wait-for.ts';
import { useLan } from '../lan/stage/lan.ts';
import { laptopPrograms } from '../lan/stage/programs.ts';
import { makeDebianMachine } from './debian-machine.ts';

const SLOW_MS = 900_000;
const ADDRESS = '10.77.0.21';

// Reports what it finds at its start, then commits numbered rows and records each one that SQLite has acknowledged.
const DATABASE = `sqlite3 data/db 'create table if not exists commits(n integer primary key)'
echo found $(sqlite3 data/db 'pragma integrity_check; select count(*) from commits')
while sqlite3 data/db 'pragma synchronous=extra; insert into commits values(null); select max(n) from commits' >last; do mv last acknowledged; sleep 1; done`;

// The machine is the mesh's only member, so no other copy can hide what it loses. The laptop is an operator's client.
// Without KVM, the agent can miss a client's deadline while it loads a feature, so the commands that may be repeated are.
describe('kind debian: a stock Debian 13 machine with 512 MB', { timeout: SLOW_MS }, () => {
  const lan = useLan(() => [{ name: 'laptop', ownsKey: true, programs: laptopPrograms() }]);
  let machine;
  const sh = async (script) =>
    (
      await lan
        .host('laptop')
        .check(['env', '-C', '/srv', 'bash', '-eo', 'pipefail', '-c', script], { timeoutMs: SLOW_MS })
    ).trim();
  const ssh = (script) =>
    `ssh -o StrictHostKeyChecking=accept-new -o ConnectTimeout=20 admin@${ADDRESS} sudo sh -e <<'END'\n${script}\nEND`;
  const evidence = () => machine.evidence();
  const eventually = async (script) =>
    (await waitFor(script, { withinMs: SLOW_MS / 2, everyMs: 5_000, evidence }, () => sh(script))).value;
  const page = () =>
    eventually(`exec 3<>/dev/tcp/${ADDRESS}/8080; printf 'GET / HTTP/1.0\\r\\n\\r\\n' >&3; tail -1 <&3 | grep start`);
  afterAll(() => machine?.remove());

  test('provision installs the agent', async () => {
    const authorizedKey = await lan.host('laptop').readFile('/root/.ssh/id_ed25519.pub');
    machine = await makeDebianMachine(
      { name: 'attic', number: 21, bridge: lan.lab.bridge, authorizedKey },
      join(LAB_DIRECTORY, 'attic'),
    );
    await machine.powerOn();
    expect(await eventually(ssh('stat -fc %T /sys/fs/cgroup; cut -d. -f1 /etc/debian_version'))).toBe('cgroup2fs\n13');
    await sh(`provision --found home admin@${ADDRESS} --accept-new --yes`);
    expect(await eventually('robonet run --on attic -- hostname')).toBe('attic');
  });

  test('a task is stopped at its memory limit, and the agent is not', async () => {
    expect(
      await eventually(
        'robonet run --on attic --memory 64M -- dd if=/dev/zero of=/dev/null bs=16M count=1 status=none && echo fits',
      ),
    ).toBe('fits');
    const greedy = 'robonet run --on attic --memory 64M -- dd if=/dev/zero of=/dev/null bs=200M count=1';
    expect(await eventually(`{ ${greedy} 2>&1 || true; } | grep 'exit code'`)).toMatch(/exit code 137.*memory limit/);
    expect(await sh(ssh('systemctl show --value -p NRestarts robonet'))).toBe('0');
  });

  test('a plugin runs', async () => {
    await sh('robonet plugin new greet');
    await eventually('robonet plugin install ./greet --on attic');
    expect(await eventually('robonet run --skill greet Ada')).toBe('Hello, Ada, from attic');
  });

  test('a service runs a program from its home folder, also after a daemon-reload', async () => {
    const server =
      'echo >>starts; echo start $(wc -l <starts) >index.html; cp -f /usr/bin/busybox .; exec ./busybox httpd -f -p 8080';
    await eventually(`robonet service run web --port 8080 --health / -- sh -c '${server}'`);
    const first = await page();
    await sh(ssh('systemctl daemon-reload; pkill -x busybox'));
    expect(await page()).not.toBe(first);
    expect(await eventually('robonet top --once')).toMatch(/plugin greet, service web/);
    await eventually('robonet service update web --replicas 0');
  });

  test('a power cut loses an unsynced file, but nothing that was acknowledged', async () => {
    await lan.host('laptop').writeFile('/srv/database.sh', DATABASE);
    await eventually('robonet service run db --volume data -- sh -c "$(cat database.sh)"');
    await sh(ssh('sysctl -q vm.dirty_writeback_centisecs=0'));
    await sh('head -c 1000000 /dev/urandom >photo.jpg');
    await eventually('robonet store put photo.jpg; robonet kv put colour green');
    const acknowledged = Number(
      await eventually(ssh('cat /var/lib/robonet-services/db/acknowledged; echo unsynced >/srv/unsynced')),
    );
    await machine.powerCut();
    await machine.powerOn();
    expect(await eventually(ssh('cat /srv/unsynced 2>/dev/null || true'))).toBe('');
    expect(await eventually('robonet kv get colour')).toBe('green');
    expect(await eventually('robonet store get photo.jpg - | sha256sum')).toBe(await sh('sha256sum <photo.jpg'));
    const [, rows] = /found ok (\d+)/.exec(
      await eventually('robonet service logs db | grep -E "found ok [1-9]" | tail -1'),
    );
    expect(acknowledged).toBeGreaterThan(0);
    expect(Number(rows)).toBeGreaterThanOrEqual(acknowledged);
    await eventually('robonet service list --check');
  });
});
