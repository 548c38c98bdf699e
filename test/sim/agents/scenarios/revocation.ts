/** An admin revokes a lost key, and keeps what it had set up. */
import assert from 'node:assert/strict';
import { renameSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { revocation } from '#agent/features/cluster/operations/public/revocation.ts';
import { interrupted, onEachSize } from '../interruption.ts';
import { SHARED_FOLDER } from '../os/files.ts';
import { sleep } from '../os/time.ts';
import { Owner } from '../owner.ts';
import type { Scenario, World } from '../world.ts';

const KEY = `${SHARED_FOLDER}/.config/robonet/operator.key`;
const ALERTS = `${SHARED_FOLDER}/alerts.yaml`;

/** The first key becomes the lost one. Returns its name. */
export async function changeKey(world: World): Promise<string> {
  const [{ name }] = JSON.parse(await world.must('operator list --json')).operators;
  renameSync(KEY, `${KEY}.lost`);
  const { key } = JSON.parse(await world.must('operator key --json'));
  renameSync(KEY, `${KEY}.new`);
  renameSync(`${KEY}.lost`, KEY);
  await world.must(`operator add spare ${key}`);
  renameSync(`${KEY}.new`, KEY);
  return name;
}

async function revoke(world: World, nodes: number, failsOver = false): Promise<void> {
  await Owner.setUp(world, nodes, 1);
  const [app] = world.apps;
  if (nodes === 2) await world.must('voters add b');
  await world.must('backup run /srv/backup --on a --every 1d --system-disk');
  writeFileSync(`${SHARED_FOLDER}/token`, 'quince');
  await world.must(`secret set hook --on a --file ${SHARED_FOLDER}/token`);
  createServer((_, response) => response.end()).listen(8080);
  writeFileSync(ALERTS, 'receivers:\n  - {webhook: "http://10.77.0.10:8080/", secret: hook}\n');
  await world.must(`alerts apply ${ALERTS}`);
  const lost = await changeKey(world);

  const { operation, cuts } = await interrupted(world, `operator revoke ${lost} --keep`, { failsOver });

  assert.deepEqual([operation.state, operation.error, operation.result], ['done', null, []]);
  // The backup's run is an operation too. So is the app's takeover: its own power cut ends the step that started it.
  const own = cuts.filter((step) => !step.startsWith('copying to'));
  assert.deepEqual(own, [
    `shutting ${lost} out`,
    'taking over the delivery of alerts',
    'taking over the backup to /srv/backup on a',
  ]);
  assert.doesNotMatch(await world.must('operator list'), new RegExp(`^${lost} `, 'm'));
  assert(await world.until(() => world.serves(app)));
  await sleep(30_000);
  const { problems } = JSON.parse((await world.robonet('status --json')).out);
  assert.doesNotMatch(JSON.stringify(problems), /OPERATION_|no longer an operator|--adopt/);
}

export const scenarios: Record<string, Scenario> = {
  ...onEachSize(revocation.name, revoke, { quick: 1 }),
  'a revocation moves to another node after each step': (world) => revoke(world, 3, true),
};
