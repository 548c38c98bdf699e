/** An operator upgrades a mesh of release 0.4 with the guide's commands, without SSH, while a client writes to an app. */
import { copyFileSync, readFileSync } from 'node:fs';
import { describe, expect, test } from 'vitest';
import { maintainerIn } from '#test/kit/release-folder.ts';
import { waitFor } from './lab/wait-for.ts';
import { tinyImage } from './stage/container-image.ts';
import { allowOlderDocuments, statusOf } from './stage/documents.ts';
import { useLan } from './stage/lan.ts';
import { adopt, found, waitForMembers } from './stage/mesh.ts';
import { robonetProgram } from './stage/programs.ts';
import { RECORDING_APP, RECORDING_CLIENT } from './stage/recording-app.ts';
import { releasedProgram } from './stage/released.ts';

const NODES = ['a', 'b', 'c'];
const [, FIRST_NODE] = /## From 0\.4\.0.*?```sh\n(.*?)```/s.exec(
  readFileSync('docs/reference/earlier-releases.md', 'utf8'),
);

const released = releasedProgram('robonet', '7c9d13a4');
allowOlderDocuments();
const lan = useLan(() => [
  { name: 'laptop', kind: 'full', programs: { robonet: robonetProgram() } },
  ...NODES.map((name) => ({ name, kind: 'full' })),
]);

async function sh(script, host = 'laptop', stdin = '') {
  const command = ['env', '-C', '/srv', 'bash', '-eo', 'pipefail', '-c', script];
  return (await lan.host(host).check(command, { timeoutMs: 500_000, stdin })).trim();
}
const until = (what, check) => waitFor(what, { withinMs: 240_000, everyMs: 2_000 }, check);
const volume = async () => JSON.parse(await sh('robonet volume show notes --json', 'c')).volumes[0];
const versionOf = async (name) => (await statusOf(lan.host(name))).agent.version;
const container = (name) => sh('systemctl show --value -p InvocationID robonet-container-notes.web | grep .', name);
const acknowledged = async () => (await sh('cat acknowledged')).split('\n');

/** A failover may lose the writes between the last copy and the power cut. */
const mayBeLost = [];

async function expectNoLoss() {
  const now = Date.now();
  await until('a write is acknowledged', async () => Number((await acknowledged()).at(-1)) > now);
  const due = (await acknowledged()).filter((at) => !mayBeLost.some(([from, to]) => at > from && at < to));
  expect((await sh('curl -fsS http://notes.local/records')).split('\n')).toEqual(expect.arrayContaining(due));
}

async function failOver(from, to) {
  const copiedUpTo = Number((await acknowledged()).at(-1));
  const start = Date.now();
  await until('the copy has caught up', async () => {
    const waitedMs = Date.now() - start;
    return ((await volume()).copies[0]?.ageMs ?? Infinity) < waitedMs;
  });
  await lan.host(from).powerCut();
  mayBeLost.push([copiedUpTo, Date.now()]);
  await expectNoLoss();
  expect((await volume()).holder).toBe(to);
  await lan.host(from).powerOn();
  await waitForMembers(lan.host(from), NODES);
}

describe('a mesh of release 0.4', { timeout: 900_000 }, () => {
  let first, second, version;

  test('runs an app with a password and a standby', async () => {
    const [a, b, c] = NODES.map(lan.host);
    for (const host of [a, b, c]) copyFileSync(released, host.path('/usr/local/bin/robonet'));
    await found(c);
    await adopt(c, [a, b]);
    await waitForMembers(c, NODES);
    await sh('robonet node verify a; robonet node verify b', 'c');
    await sh('robonet image push -', 'c', await tinyImage({ name: RECORDING_APP.services.web.image, text: '' }));
    await c.writeFile('/srv/notes/compose.yaml', JSON.stringify(RECORDING_APP));
    await sh('cd notes; echo PASSWORD=hunter22 >.env; robonet app up --on a --on b --yes', 'c');
    const added = await sh(`robonet operator add laptop '${await sh('robonet operator key')}' --role admin 2>&1`, 'c');
    await sh(/robonet context add .*/.exec(added)[0]);
    await sh('cat >client.sh; systemd-run bash /srv/client.sh', 'laptop', RECORDING_CLIENT);
    await expectNoLoss();
    first = (await volume()).holder;
    second = first === 'a' ? 'b' : 'a';
  });

  test("upgrades the app's node from the release folder, and restarts no container", async () => {
    ({ version } = JSON.parse(await sh('robonet version --json')));
    const files = { [`robonet-linux-${process.arch}.gz`]: readFileSync(`${robonetProgram()}.gz`) };
    await maintainerIn(lan.host('laptop').path('/srv')).publish(version, { files });
    const before = await container(first);
    await sh(`cd served; ${FIRST_NODE.replaceAll('attic', first).replaceAll('arm64', process.arch)}`);
    await until('the update has ended', () => sh('robonet events | grep UPDATE_DONE', first));
    expect(await sh(`robonet node ${first}`)).toContain(`agent ${version}`);
    expect([await versionOf(first), await versionOf(second)]).toEqual([version, '0.4.0']);
    await expectNoLoss();
    expect(await container(first)).toBe(before);
  });

  test('fails over to a node of 0.4', () => failOver(first, second));

  test('fails over from a node of 0.4', () => failOver(second, first));

  test('upgrades the other nodes', async () => {
    await sh('robonet update --everywhere');
    expect(await Promise.all(NODES.map(versionOf))).toEqual([version, version, version]);
    await expectNoLoss();
    await until('the app is healthy', () => sh('robonet app list --check'));
  });
});
