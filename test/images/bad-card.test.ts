/** Cards of the very images that no tool of ours would write, and one in the wrong machine: the board says why it does not join, on its screen and on the LAN. */
import { mkdtemp, open, rm, stat, truncate } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import type { PendingBoard } from '#agent/features/cluster/discovery/public/pending-board.ts';
import { partitionsOf, rootOf } from '#provisioner/image/partitions.ts';
import { useTool } from '#provisioner/image/tools.ts';
import { runChecked } from '#test/lan/lab/command.ts';
import { waitFor } from '#test/lan/lab/wait-for.ts';
import { cardsFrom } from '#test/lan/stage/card.ts';
import { nodesOf, robonetOk } from '#test/lan/stage/documents.ts';
import { useLan } from '#test/lan/stage/lan.ts';
import { found } from '#test/lan/stage/mesh.ts';
import { laptopPrograms } from '#test/lan/stage/programs.ts';
import { imageOf, serveAddresses } from './boards.ts';
import { Machine, type MachineKind } from './machine.ts';

const WITHIN_MS = 600_000;
const MEBIBYTE = 1024 ** 2;
const BLOCK = 4_096;

const lan = useLan(
  () => [{ name: 'laptop', programs: laptopPrograms() }],
  async () => found(lan.host('laptop')),
);

interface BadCard {
  readonly image: Parameters<typeof imageOf>[0];
  readonly spoil?: (disk: string) => Promise<void>;
  readonly cardSize?: string;
  readonly hasRouter?: boolean;
  readonly says: RegExp;
}

const CARDS: readonly (readonly [name: string, kind: MachineKind, card: BadCard])[] = [
  [
    'half-written',
    'arm64',
    { image: 'robonet-raspberry-pi', spoil: cutInHalf, says: /its card is damaged \(cut short/ },
  ],
  [
    'for-a-pc',
    'arm64',
    { image: 'robonet-mini-pc', says: /its card is for a PC \(amd64\), and this is a Raspberry Pi/ },
  ],
  [
    'altered',
    'uefi',
    { image: 'robonet-mini-pc', spoil: flipOneBit, says: /its card is damaged.* built: \/usr\/local\/bin\/robonet/ },
  ],
  [
    'too-small',
    'bios',
    {
      image: 'robonet-mini-pc',
      cardSize: '900M',
      hasRouter: false,
      says: /its card is too small: it has 900 MiB, the image needs \d+ MiB/,
    },
  ],
];
let count = 0;

async function cutInHalf(disk: string): Promise<void> {
  await truncate(disk, (await stat(disk)).size / 2);
}

/** In the agent. */
async function flipOneBit(disk: string): Promise<void> {
  const { rootAt } = await partitionsOf(disk);
  const at =
    rootAt + BLOCK * Number(await useTool(['debugfs', '-R', 'bmap /usr/local/bin/robonet 1000', rootOf(disk, rootAt)]));
  const file = await open(disk, 'r+');
  const { buffer } = await file.read(Buffer.alloc(1), 0, 1, at);
  await file.write(Buffer.of(buffer[0]! ^ 1), 0, 1, at);
  await file.close();
}

/** Switched on, until the test ends. */
async function startFrom(
  name: string,
  kind: MachineKind,
  { image, spoil, cardSize = '4G', hasRouter = true }: Omit<BadCard, 'says'>,
): Promise<Machine> {
  const folder = await mkdtemp(join(tmpdir(), 'robonet-boards-'));
  onTestFinished(() => rm(folder, { recursive: true }));
  const { bridge } = lan.lab;
  if (hasRouter) {
    const router = await serveAddresses(bridge, folder);
    onTestFinished(async () => {
      router.child.kill('SIGTERM');
      await router.ended;
      await runChecked(['ip', 'addr', 'del', '10.77.0.1/24', 'dev', bridge]);
    });
  }
  const [disk = ''] = await cardsFrom(lan.host('laptop'), imageOf(image), folder, ['--name', name]);
  count += 1;
  const machine = await Machine.make(
    { name, kind, disk, mac: `dc:a6:32:00:01:0${String(count)}`, bridge, cardSize },
    join(folder, name),
  );
  onTestFinished(() => machine.remove());
  await spoil?.(disk);
  await machine.powerOn();
  return machine;
}

test.each(CARDS)(
  'a card that is %s says so at the board and on the mesh, on a computer of kind %s',
  { timeout: 3 * WITHIN_MS },
  async (name, kind, card) => {
    const machine = await startFrom(name, kind, card);
    await machine.shows(new RegExp(`roboNet  ${name}\\s+PENDING  ${card.says.source}`), WITHIN_MS);
    const { value } = await waitFor(
      'the laptop lists it',
      { withinMs: WITHIN_MS, everyMs: 2_000, evidence: () => machine.evidence() },
      async () =>
        (await robonetOk<{ readonly pending: readonly PendingBoard[] }>(lan.host('laptop'), ['requests'])).pending.find(
          (board) => board.name === name,
        ),
    );
    expect(value.reason).toMatch(card.says);
    expect(value.address).toMatch(card.hasRouter === false ? /^169\.254\./ : /^10\.77\./);
    expect(await nodesOf(lan.host('laptop'))).toHaveLength(1);
  },
);

test(
  'a card that ends before its kernel says so on the screen, on a computer of kind uefi',
  { timeout: 2 * WITHIN_MS },
  async () => {
    const machine = await startFrom('stump', 'uefi', {
      image: 'robonet-mini-pc',
      spoil: (disk) => truncate(disk, 200 * MEBIBYTE),
      hasRouter: false,
    });
    await machine.shows(/roboNet: this card is damaged or half written/, WITHIN_MS);
  },
);
