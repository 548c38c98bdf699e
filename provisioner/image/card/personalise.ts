/** Prepares a boot partition for one board. A roboNet image needs only the seed; Raspberry Pi OS gets the agent too. */
import { decodeText } from '#core/node/text-encoding.ts';
import type { Readable } from 'node:stream';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault } from '#core/errors/fault.ts';
import { CLOUD_INIT_FILES, readSeed, type Seed, SEED_NAME, seedComplaint } from '#provisioner/seed/seed.ts';
import { seedText } from '#provisioner/seed/seed-text.ts';
import type { CardMachine } from '#provisioner/seed/silent-cards.ts';
import { CHECK_NAME } from '../start-check.ts';
import type { BootPartition } from './boot-partition.ts';
import { raspberryPiOsChanges } from './raspberry-pi-os.ts';
import { AGENT_NAME } from './setup-script.ts';

export interface CardPlan {
  readonly machine: CardMachine;
  /** The board's name, from the seed or from the card. */
  readonly name: string | undefined;
  readonly seed: Seed;
  readonly needsAgent: boolean;
  /** The files to write besides the seed file and the agent, as text by name. */
  readonly files: ReadonlyMap<string, string>;
  readonly warnings: readonly string[];
}

/** Plans the changes to a boot partition without making them. Throws if the SD card cannot be used. */
export async function planCard(partition: BootPartition, seed: Seed): Promise<CardPlan> {
  const { names } = partition;
  const machine = machineOf(partition);
  if (seed.install === true && machine !== 'PC')
    throw new Fault(ERROR_CODE.systemImageUnusable, 'only the PC image can install itself', {
      next: 'Use robonet-mini-pc.img.xz, or leave out --installer.',
    });
  // Only the 32-bit Raspberry Pi OS brings these kernels; it has the 64-bit one as well.
  if (names.some((name) => /^kernel(7l?)?\.img$/.test(name)))
    throw new Fault(ERROR_CODE.systemImageUnusable, 'the image is a 32-bit system, on which the agent does not run', {
      next: 'Use 64-bit Raspberry Pi OS; it needs a Pi 3, a Zero 2 W or newer.',
    });
  if (names.includes('rpi-preseed.toml') && !names.includes(SEED_NAME))
    throw new Fault(
      ERROR_CODE.systemImageUnusable,
      'this card is set up by rpi-preseed, through which the agent cannot be added',
      {
        next: 'Write it with SSH turned on in Raspberry Pi Imager, start the board, and run `provision HOST`.',
      },
    );
  if (CLOUD_INIT_FILES.every((name) => names.includes(name))) {
    const { files, hostname, warnings } = await raspberryPiOsChanges(partition, seed);
    const { invitation, mesh, setup_code, name, labels, peers } = seed;
    return {
      machine,
      name: name ?? hostname,
      seed: { invitation, mesh, setup_code, name, class: seed.class, labels, peers },
      needsAgent: true,
      files,
      warnings,
    };
  }
  if (names.includes(SEED_NAME))
    return { machine, name: seed.name, seed, needsAgent: false, files: new Map(), warnings: [] };
  throw new Fault(
    ERROR_CODE.systemImageUnusable,
    `this boot partition has neither ${SEED_NAME} nor cloud-init's user-data and meta-data`,
    {
      next: 'Name the card itself (bootfs), with Raspberry Pi OS from November 2025 on or an image of `provision image`. Other systems join by `provision HOST` once they run.',
    },
  );
}

export function machineOf({ names }: BootPartition): CardMachine {
  // A PC's card also boots on a Raspberry Pi, but only to show a warning.
  return names.includes('config.txt') && !names.includes(CHECK_NAME) ? 'Raspberry Pi' : 'PC';
}

/** Reads the seed file that is already on the SD card. The settings are empty if there is no such file. */
export async function seedOnCard(partition: BootPartition): Promise<Seed> {
  const reading = readSeed(decodeText(await partition.readBytes(SEED_NAME)));
  if (reading.kind === 'bad')
    throw new Fault(ERROR_CODE.invalidBoardSettings, `${SEED_NAME} on the card: ${seedComplaint(reading)}`, {
      next: 'Correct that line, or empty the file.',
    });
  return reading.seed;
}

export function changedFiles({ needsAgent, files }: CardPlan): readonly string[] {
  return [...(needsAgent ? [AGENT_NAME] : []), SEED_NAME, ...files.keys()];
}

/** Writes the planned files to the boot partition. `openAgent` supplies the gzipped agent if the plan needs it. */
export async function personalise(
  partition: BootPartition,
  plan: CardPlan,
  openAgent: () => Promise<Readable>,
): Promise<void> {
  const agent = plan.needsAgent ? [[AGENT_NAME, await openAgent()] as const] : [];
  await partition.write(
    new Map<string, string | Readable>([...agent, [SEED_NAME, seedText(plan.seed)], ...plan.files]),
  );
}
