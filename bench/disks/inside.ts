/** `inside.ts MOVES MEGABYTES`, in the lab: one node moves between two disks. */
import assert from 'node:assert/strict';
import { setTimeout as sleep } from 'node:timers/promises';
import type { NodeDisks } from '#agent/features/maintenance/disks/public/schemas.ts';
import { Lab } from '#test/lan/lab/lab.ts';
import { waitFor } from '#test/lan/lab/wait-for.ts';
import { found } from '#test/lan/stage/mesh.ts';
import { robonetProgram } from '#test/lan/stage/programs.ts';
import { RecordedApp, shellOn } from '#test/lan/stage/recorded-app.ts';
import { UsbDisk } from '#test/lan/stage/usb-disk.ts';
import type { DiskFigures } from './run.ts';

const moves = Number(process.argv[2]);
const megabytes = Number(process.argv[3]);
const RECORD = '/var/lib/robonet/disk-move.json';
const LARGE_FILE = '$(echo /run/robonet-volumes/pool/notes.*/live-*/data)/large';
/** Each step, and the test that shows that it has begun. */
const STEPS = [
  ['copying', `test -e ${RECORD}`],
  ['switching', '! test -e /run/robonet/containers/notes'],
  ['cleaning', `grep -qs vacated ${RECORD}`],
] as const;

const lab = await Lab.up();
try {
  const node = await lab.addHost({ name: 'a', kind: 'full', programs: { robonet: robonetProgram() } });
  const app = new RecordedApp(await lab.addHost({ name: 'client', kind: 'full' }), [node]);
  const sh = (script: string): Promise<string> => shellOn(node, script);
  await found(node);
  await app.start(node);
  const disks: UsbDisk[] = [];
  for (const name of ['one', 'two']) disks.push(await UsbDisk.make(node, name, 2 * megabytes + 4_000));
  const targetOf = (number: number): string => disks[number % 2]?.device ?? '';
  const move = (number: number): Promise<string> =>
    sh(`robonet store disk ${targetOf(number)} ${number < 2 ? '--erase' : ''} --yes`);

  const cuts: string[] = [];
  const moveWithCut = async (number: number): Promise<void> => {
    const [step, hasBegun] = STEPS[cuts.length % STEPS.length] ?? STEPS[0];
    const command = move(number).catch(() => undefined);
    await sh(`timeout 120 sh -c 'until ${hasBegun}; do sleep 0.02; done'`);
    if (step !== 'cleaning') await sleep(cuts.length * (step === 'copying' ? 120 : 50));
    await Promise.all(disks.map((disk) => disk.losePower()));
    await node.powerCut();
    await command;
    await node.powerOn();
    cuts.push(step);
    await waitFor('the move ends', { withinMs: 120_000, everyMs: 1_000, evidence: () => lab.evidence() }, async () => {
      const report = JSON.parse(await sh('robonet store disk --json')) as NodeDisks;
      // The disks lose power a moment before the node, which may still record that failure.
      if (report.move?.failure != null) await sh('robonet store disk --resume --yes');
      return report.move === null;
    });
  };
  for (let number = 0; number < moves; number += 1) {
    await (number % 2 === 0 ? move(number) : moveWithCut(number));
    await app.untilServing();
    assert.equal(await sh('findmnt -nvo SOURCE -T /mnt/*/robonet/*/volumes/data/pool.img'), targetOf(number));
  }

  const checksum = await sh(`head -c ${megabytes}MB /dev/urandom | tee ${LARGE_FILE} | cksum; sync ${LARGE_FILE}`);
  await app.untilServing();
  const startedAt = Date.now();
  await move(moves);
  const moveSeconds = (Date.now() - startedAt) / 1_000;
  const lostWrites = (await app.lost()).length;
  const pauseSeconds = (await app.longestPauseMs(startedAt)) / 1_000;
  const writes = (await app.writes()).filter(({ isSaved }) => isSaved).length;
  assert.equal(await sh(`cksum <${LARGE_FILE}`), checksum);
  const figures: DiskFigures = { cuts, writes, lostWrites, moveSeconds, pauseSeconds };
  process.stdout.write(`${JSON.stringify(figures)}\n`);
} finally {
  await lab.down();
}
