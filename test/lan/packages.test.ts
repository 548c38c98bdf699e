/**
 * The Debian package of the agent on a machine with systemd: it installs a running service, an upgrade keeps the node itself, removing it
 * keeps its state, purging leaves nothing (Debian policy, chapters 6 and 9).
 */
import { copyFile, mkdir, rm, stat } from 'node:fs/promises';
import { join, resolve } from 'node:path';
import { expect, test } from 'vitest';
import { packageVersion } from '#scripts/executable/bundle.ts';
import { buildPackages } from '#scripts/packages/packages.ts';
import { runChecked } from './lab/command.ts';
import type { Snapshot } from './lab/host/snapshot.ts';
import { robonet } from './stage/documents.ts';
import { useLan } from './stage/lan.ts';
import { agentPid, expectHealthy, fingerprintOf, found } from './stage/mesh.ts';
import { DIST, laptopPrograms } from './stage/programs.ts';
import { asAdmin, changesSince, provision } from './stage/provisioning.ts';

const ROOT = resolve(import.meta.dirname, '../..');

const lan = useLan(
  () => [
    { name: 'laptop', maker: 'dell', ownsKey: true, programs: laptopPrograms() },
    { name: 'server', kind: 'booted' },
  ],
  async () => found(lan.host('laptop')),
);

let before: Snapshot | undefined;
let fingerprint = '';

/** Put a package on the server and let `dpkg` do something with it. */
async function dpkg(...words: readonly string[]): Promise<void> {
  await lan
    .host('server')
    .check(['dpkg', ...words], { timeoutMs: 120_000, env: { DEBIAN_FRONTEND: 'noninteractive' } });
}

async function isActive(): Promise<string> {
  return (await lan.host('server').run(['systemctl', 'is-active', 'robonet'])).stdout.trim();
}

/** The package of the executables in `dist/`, and the same as a later version. */
async function packages(): Promise<readonly [string, string]> {
  const folder = lan.host('server').path('/tmp/packages');
  await mkdir(folder, { recursive: true });
  const executable = `robonet-linux-${process.arch}`;
  await copyFile(join(DIST, executable), join(folder, executable));
  await copyFile(join(DIST, 'THIRD-PARTY-NOTICES.txt'), join(folder, 'THIRD-PARTY-NOTICES.txt'));
  const version = await packageVersion(ROOT);
  const [made] = await buildPackages({
    root: ROOT,
    output: folder,
    version,
    executables: [executable],
    progress: () => undefined,
  });
  if (made === undefined) throw new Error('no package was made');
  await runChecked(['dpkg-deb', '-R', made.path, join(folder, 'tree')]);
  await runChecked(['sed', '-i', 's/^Version: .*/Version: 9.0.0/', join(folder, 'tree/DEBIAN/control')]);
  await runChecked(['dpkg-deb', '--root-owner-group', '-Znone', '-b', join(folder, 'tree'), join(folder, 'later.deb')]);
  return [`/tmp/packages/${made.path.slice(folder.length + 1)}`, '/tmp/packages/later.deb'];
}

test('a package installs a service that runs, with completion and manual, and its node joins like any other', async () => {
  const server = lan.host('server');
  before = await server.snapshot();
  const [first, later] = await packages();
  await dpkg('-i', first);
  expect(await isActive()).toBe('active');
  expect((await robonet(server, ['status'])).document).toMatchObject({
    state: 'unjoined',
    agent: { stateDirectory: '/var/lib/robonet' },
  });
  // The agent that is there is asked, not another one pushed.
  const run = await provision(lan.host('laptop'), [asAdmin(server), '--accept-new', '--yes']);
  expect(run.result.code, run.result.stderr).toBe(0);
  expect(server.has('/usr/local/bin/robonet')).toBe(false);
  await expectHealthy([lan.host('laptop'), server]);
  fingerprint = await fingerprintOf(server);
  // The lab's Debian leaves all manuals out, so this one is looked at where the package was unpacked.
  expect((await stat(server.path('/tmp/packages/tree/usr/share/man/man8/robonet.8.gz'))).size).toBeGreaterThan(3_000);
  const completed = await server.check([
    'bash',
    '-c',
    '. /usr/share/bash-completion/completions/robonet; COMP_WORDS=(robonet voters a); COMP_CWORD=2; __robonet_complete; echo "${COMPREPLY[@]}"',
  ]);
  expect(completed).toBe('add\n');

  const pid = await agentPid(server);
  await dpkg('-i', later);
  expect(await agentPid(server)).not.toBe(pid);
  await expectHealthy([lan.host('laptop'), server]);
  expect(await fingerprintOf(server)).toBe(fingerprint);
});

test('removed, its state stays and is taken up again; purged, nothing is left', async () => {
  const server = lan.host('server');
  await dpkg('-r', 'robonet');
  expect(await isActive()).toBe('inactive');
  expect([server.has('/usr/bin/robonet'), server.has('/var/lib/robonet/identity')]).toEqual([false, true]);
  await dpkg('-i', '/tmp/packages/later.deb');
  await expectHealthy([lan.host('laptop'), server]);
  expect(await fingerprintOf(server)).toBe(fingerprint);
  await dpkg('-P', 'robonet');
  await rm(server.path('/tmp/packages'), { recursive: true });
  // What dpkg keeps about itself is dpkg's.
  const changes = (await changesSince(server, before!))
    .split('\n')
    .filter((line) => !/^\/var\/(lib\/dpkg|cache)\b/.test(line));
  expect(changes.filter((line) => line !== '')).toEqual([]);
  expect(server.has('/run/robonet')).toBe(false);
});
