import { copyFile, readFile } from 'node:fs/promises';
import { gzipSync } from 'node:zlib';
import { expect, test } from 'vitest';
import { runChecked } from '../lab/command.ts';
import type { Host } from '../lab/host/host.ts';
import type { Snapshot } from '../lab/host/snapshot.ts';
import { waitFor } from '../lab/wait-for.ts';
import { robonetOk, robonetRefused } from '../stage/documents.ts';
import { useLan } from '../stage/lan.ts';
import { agentPid, waitForMembers } from '../stage/mesh.ts';
import { provisionProgram, robonetProgram } from '../stage/programs.ts';
import { asAdmin, provision, waitForNoTrace } from '../stage/provisioning.ts';
import { expectNobodyQuarantined } from '../stage/sentinel.ts';

const lan = useLan(() => [
  { name: 'laptop', kind: 'booted', ownsKey: 'admin', programs: { provision: provisionProgram() } },
  { name: 'attic', kind: 'booted' },
  { name: 'shed' },
]);
const asUser = { user: 'admin', timeoutMs: 180_000 };
const run = (...words: string[]) => provision(lan.host('laptop'), [...words, '--accept-new'], asUser);
/** Like a shell that was opened before the installation: it does not have the group. */
const inOldLogin = (host: Host, ...words: string[]) =>
  host.check(['setpriv', '--reuid=admin', '--regid=admin', '--clear-groups', 'robonet', ...words]);
const eventually = (what: string, look: () => Promise<unknown>) =>
  waitFor(what, { withinMs: 90_000, everyMs: 500 }, look);
let blank: Snapshot;

test('sudo init installs the program and its service, and the user needs no sudo afterwards', async () => {
  const laptop = lan.host('laptop');
  await copyFile(robonetProgram(), laptop.path('/home/admin/download'));
  await laptop.check(['chown', 'admin', '/home/admin/download']);
  expect((await laptop.run(['/home/admin/download', 'init', 'home', '--dry-run'], asUser)).code).toBe(77);
  expect(await laptop.check(['sudo', '/home/admin/download', 'init', 'home', '--dry-run'], asUser)).toContain(
    'copy this program to /usr/local/bin/robonet',
  );
  expect(laptop.has('/usr/local/bin/robonet')).toBe(false);

  await laptop.check(['sh', '-c', 'sudo ~/download init home && rm ~/download && robonet invite'], asUser);
  expect(await laptop.check(['stat', '-c', '%U %a', '/usr/local/bin/robonet'])).toBe('root 755\n');
  expect((await laptop.run(['robonet', 'nodes'], { user: 'pi' })).code).toBe(77);
});

test("the founder's agent restarts after a crash and a reboot, and accepts commands from the group robonet", async () => {
  const laptop = lan.host('laptop');
  process.kill((await agentPid(laptop))!, 'SIGKILL');
  await eventually('the restarted agent answers the user', () => inOldLogin(laptop, 'nodes'));
  await laptop.check(['gpasswd', '--add', 'pi', 'robonet']);
  expect(await laptop.check(['robonet', 'nodes'], { user: 'pi' })).toContain('laptop');
  await laptop.reboot();
  await eventually('the founder accepts writes', () => laptop.check(['robonet', 'invite'], asUser));
  await robonetOk(laptop, ['agent', 'uninstall', '--purge']);
  expect(await laptop.readFile('/etc/group')).not.toContain('robonet');
});

test('provision creates /etc/robonet and gives the login user the socket, with and without systemd', async () => {
  const hosts = [lan.host('attic'), lan.host('shed')];
  blank = await lan.host('attic').snapshot();
  const { result } = await run('--found', 'home', ...hosts.map(asAdmin));
  expect(result.code, result.stdout).toBe(0);
  for (const host of hosts) {
    expect(host.has('/etc/robonet')).toBe(true);
    expect(await inOldLogin(host, 'nodes')).toContain('attic');
  }
});

test('provision reports another build of the agent, and upgrades it only on request', async () => {
  const hosts = [lan.host('attic'), lan.host('shed')];
  const { build } = JSON.parse((await runChecked([robonetProgram(), 'version', '--json'])).stdout);
  const next = await readFile(robonetProgram());
  for (let at = next.indexOf(build); at >= 0; at = next.indexOf(build, at)) next.write('0123456789ab', at);
  await lan.host('laptop').writeFile(`/opt/next/robonet-linux-${process.arch}.gz`, gzipSync(next, { level: 0 }));
  const words = ['--via', asAdmin(lan.host('attic')), '--agents', '/opt/next', ...hosts.map(asAdmin)];

  expect((await run(...words, '--yes')).hosts).toMatchObject(
    hosts.map(() => ({ result: 'already-member', upgrade: 'available' })),
  );
  const upgraded = await run(...words, '--upgrade');
  expect(upgraded.hosts, upgraded.result.stdout).toMatchObject(hosts.map(() => ({ upgrade: 'done' })));
  for (const host of hosts) {
    expect(JSON.parse((await host.run(['robonet', 'status', '--json'], asUser)).stdout)).toMatchObject({
      state: 'member',
      agent: { build: '0123456789ab' },
    });
  }
});

test('undo refuses to remove the only voter while no member can take its vote', async () => {
  const attic = lan.host('attic');
  const shed = lan.host('shed');
  await robonetOk(shed, ['agent', 'stop']);
  await eventually('the voter knows that it is alone', () => robonetRefused(attic, ['leave', '--dry-run']));
  for (const flags of [['--dry-run'], []])
    expect((await run('--undo', asAdmin(attic), ...flags)).of(attic).error?.code).toBe('RN-PROV-080');
  await robonetOk(attic, ['invite']);
});

test('Sentinel quarantined nobody', () => expectNobodyQuarantined(lan));

test('undo hands the last vote over and leaves no trace', async () => {
  const attic = lan.host('attic');
  const shed = lan.host('shed');
  await robonetOk(shed, ['agent', 'start']);
  await waitForMembers(attic, ['attic', 'shed']);
  const undone = await run('--undo', asAdmin(attic));
  expect(undone.of(attic), undone.result.stdout).toMatchObject({ result: 'undone', departed: true });
  await waitForNoTrace(attic, blank, 30_000);
  await eventually('the remaining node accepts writes', () => robonetOk(shed, ['invite']));
});

test('undo deletes a volume only with --force, and unmounts its file system', async () => {
  const shed = lan.host('shed');
  await shed.check(['robonet', 'service', 'run', 'notes', '--volume', 'data,copies=1', '--', 'sleep', '1000']);
  expect((await run('--undo', asAdmin(shed))).of(shed).error).toMatchObject({
    code: 'RN-PROV-082',
    message: 'shed holds the data of notes/data',
  });
  const pool = '/run/robonet-volumes/pool';
  await shed.check(['sh', '-c', 'mkdir -p $0 && mount -t tmpfs pool $0', pool]);
  expect((await run('--undo', asAdmin(shed), '--force')).of(shed).result).toBe('undone');
  expect(await shed.check(['cat', '/proc/mounts'])).not.toContain(pool);
});
