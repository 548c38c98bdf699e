/** `inside.ts MOVES MEGABYTES`, in the lab. Two separate nodes share the small moves; then one makes the large move alone. */
import assert from 'node:assert/strict';
import { mkdtemp, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { cacheFolder } from '#scripts/executable/node-base.ts';
import { Lab } from '#test/lan/lab/lab.ts';
import { shellOn } from '#test/lan/stage/recorded-app.ts';
import { MovingNode } from './moving-node.ts';
import type { DiskFigures } from './run.ts';

const moves = Number(process.argv[2]);
const megabytes = Number(process.argv[3]);
const LARGE_FILE = '$(echo /run/robonet-volumes/pool/notes-*/live-*/data)/large';
const STEPS = ['switching', 'copying', 'cleaning'] as const;
/** For each step of a move, how much later each further power cut comes than the previous cut in that step. */
const DELAY_SECONDS = { switching: 0.15, copying: 0.4, cleaning: 0 };

const say = (text: string): void =>
  void process.stderr.write(`disks, after ${(performance.now() / 1_000).toFixed(0)} s: ${text}\n`);

const cuts: string[] = [];
let begun = 0;

async function makeSmallMoves(node: MovingNode): Promise<void> {
  await node.start(5 * megabytes + 4_000);
  say(`${node.host.name} serves`);
  while (begun < moves) {
    const number = begun;
    begun += 1;
    const cut = Math.floor(number / 2);
    const step = number % 2 === 0 ? undefined : STEPS[cut % STEPS.length];
    if (step === undefined) await node.move();
    else cuts.push(await node.moveWithCut(step, Math.floor(cut / STEPS.length) * DELAY_SECONDS[step]));
    say(`move ${number + 1} of ${moves} has ended${step === undefined ? '' : `, cut while ${cuts.at(-1)}`}`);
  }
}

async function makeLargeMove(node: MovingNode): Promise<Pick<DiskFigures, 'moveSeconds' | 'pauseSeconds'>> {
  const { app, host } = node;
  const fill = `head -c ${megabytes}MB /dev/urandom | tee ${LARGE_FILE} | cksum; sync ${LARGE_FILE}`;
  const checksum = await shellOn(host, fill);
  const lostBefore = await app.lost();
  say(`${megabytes} MB are written`);
  const startedAt = Date.now();
  await node.move();
  const moveSeconds = (Date.now() - startedAt) / 1_000;
  const pauseSeconds = (await app.longestPauseMs(startedAt)) / 1_000;
  say(`they have moved, with a pause of ${pauseSeconds.toFixed(1)} s`);
  assert.deepEqual(await app.lost(), lostBefore);
  assert.equal(await shellOn(host, `cksum <${LARGE_FILE}`), checksum);
  return { moveSeconds, pauseSeconds };
}

const lab = await Lab.up();
const folder = await mkdtemp(join(cacheFolder(), 'bench-disks-'));
const nodes = [await MovingNode.add(lab, 'a', folder), await MovingNode.add(lab, 'b', folder)] as const;
try {
  await Promise.all(nodes.map(makeSmallMoves));
  const lostWrites = (await Promise.all(nodes.map(({ app }) => app.lost()))).flat().length;
  const attempts = (await Promise.all(nodes.map(({ app }) => app.writes()))).flat();
  const writes = attempts.filter(({ isSaved }) => isSaved).length;
  say(`${lostWrites} of ${writes} writes are lost`);
  await nodes[1].stop();
  const figures: DiskFigures = { cuts, writes, lostWrites, ...(await makeLargeMove(nodes[0])) };
  process.stdout.write(`${JSON.stringify(figures)}\n`);
} catch (error) {
  for (const { host } of nodes) say(await host.evidence(60));
  throw error;
} finally {
  for (const node of nodes) await node.stop();
  await rm(folder, { recursive: true, force: true });
  await lab.down();
}
