import { afterAll, describe, expect, test } from 'vitest';
import { waitFor } from '../lan/lab/wait-for.ts';
import { useLan } from '../lan/stage/lan.ts';
import { AppMesh, CATEGORIES, onAttic } from './app-mesh.ts';

describe('kind apps: the example app on a Debian 13 machine with 1 GB', { timeout: 3_600_000 }, () => {
  const lan = useLan(() => []);
  let mesh;
  afterAll(() => mesh?.machine.remove());

  test('the machine has cgroup v2, AppArmor, NetworkManager and a clock of the right rate', async () => {
    mesh = await AppMesh.powerOn(lan.lab);
    const facts =
      'stat -fc %T /sys/fs/cgroup; cat /sys/module/apparmor/parameters/enabled; nmcli -g GENERAL.CONNECTION device show eth0';
    expect(await mesh.eventually(onAttic(facts))).toBe('cgroup2fs\nY\nlan');
    const before = Date.now();
    await mesh.sh(onAttic('sleep 30'));
    expect(Date.now() - before).toBeGreaterThan(29_000);
  });

  test("the app runs there behind ufw, and does not inherit the agent's priority", async () => {
    await mesh.sh(onAttic('ufw allow 22/tcp; ufw --force enable'));
    await mesh.deploy();
    const priorities = `cd /sys/fs/cgroup/robonet.service
cat memory.min cpu.weight /proc/$(systemctl show --value -p MainPID robonet)/oom_score_adj /proc/$(pgrep -o postgres)/oom_score_adj`;
    expect((await mesh.sh(onAttic(priorities))).split('\n')).toEqual([String(128 * 2 ** 20), '1000', '-900', '0']);
  });

  test('after a power cut another node has the record, and the machine can hold the app again', async () => {
    await mesh.sh(`${CATEGORIES} --json '{"title": "Before"}'`);
    const writtenAt = Date.now();
    await waitFor('a standby has the record', { withinMs: 600_000, everyMs: 2_000 }, async () => {
      const waitedMs = Math.min(Date.now() - writtenAt, 20_000);
      const [{ copies }] = JSON.parse(await mesh.sh('robonet volume show feeds --json')).volumes;
      return copies.some(({ ageMs }) => (ageMs ?? Infinity) < waitedMs);
    });
    expect(await mesh.holder()).toBe('attic');
    await mesh.sh(onAttic('sysctl -q vm.dirty_writeback_centisecs=0; echo unsynced >/srv/unsynced'));
    await mesh.machine.powerCut();
    expect(await mesh.eventually(CATEGORIES)).toContain('Before');
    await mesh.sh(`${CATEGORIES} --json '{"title": "Meanwhile"}'`);

    await mesh.machine.powerOn();
    expect(await mesh.eventually(onAttic('cat /srv/unsynced 2>/dev/null || true'))).toBe('');
    await mesh.moveToAttic();
    expect(await mesh.eventually(CATEGORIES)).toMatch(/Before.*Meanwhile/);
  });
});
