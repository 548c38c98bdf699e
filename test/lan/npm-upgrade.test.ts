/** A laptop on which the last release ran its service from npm's folder, used without sudo after the upgrade. */
import { copyFile } from 'node:fs/promises';
import { expect, test } from 'vitest';
import { allowOlderDocuments } from './stage/documents.ts';
import { useLan } from './stage/lan.ts';
import { robonetProgram } from './stage/programs.ts';
import { releasedProgram } from './stage/released.ts';

const FOLDER = '/usr/local/lib/node_modules/robonet/dist/npm';
const AS_USER = { user: 'admin', timeoutMs: 120_000 };

allowOlderDocuments();

const lan = useLan(() => [{ name: 'laptop', kind: 'booted' }]);
const sh = (script: string): Promise<string> => lan.host('laptop').check(['sh', '-c', script], AS_USER);

async function npmInstall(program: string): Promise<void> {
  await copyFile(program, lan.host('laptop').path('/var/tmp/robonet'));
  await sh(
    `sudo install -D /var/tmp/robonet ${FOLDER}/robonet && sudo ln -sf ${FOLDER}/robonet /usr/local/bin/robonet`,
  );
}

test('update --self restarts an agent whose executable npm has replaced', { timeout: 300_000 }, async () => {
  await npmInstall(releasedProgram('robonet'));
  await sh('sudo robonet agent install && sudo robonet init home');
  await npmInstall(robonetProgram());
  const { changed, to } = JSON.parse(await sh(`sudo ${FOLDER}/robonet update --self --json`));
  expect(changed).toBe(true);
  expect(JSON.parse(await sh('robonet status --json')).agent.build).toBe(to.build);
});

test('agent install lets every user run an executable that the last release left private', async () => {
  await sh(`sudo chmod 700 ${FOLDER}/robonet && sudo robonet agent install`);
  expect(await sh('robonet version')).toContain('robonet');
});

test('a user without sudo learns why the agent did not start', async () => {
  await sh(
    'sudo robonet agent stop && sudo rm /var/lib/robonet/ledger.journal && sudo mkdir /var/lib/robonet/ledger.journal',
  );
  expect(await sh('! sudo robonet agent start 2>&1')).toContain('RN-MESH-101');
  expect(await sh('! robonet status 2>&1')).toContain('RN-MESH-101');
});
