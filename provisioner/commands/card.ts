/** `provision image --personalise`: makes one disk file or one SD card per machine, each with its own invitation. */
import { existsSync } from 'node:fs';
import { mkdir, mkdtemp, rename, rm, stat } from 'node:fs/promises';
import { basename, join, resolve } from 'node:path';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { EXIT, type ExitCode } from '#core/errors/exit-codes.ts';
import { Fault, type FaultCode, isFault } from '#core/errors/fault.ts';
import type { Invocation } from '#core/node/command-line/invocation.ts';
import { sayWould } from '#core/node/command-line/say-would.ts';
import type { OptionSpec, VerbContext } from '#core/node/command-line/verb.ts';
import { parseDuration } from '#core/terminal/duration.ts';
import { expectImage, openImage } from '#provisioner/image/open-image.ts';
import { imagePartition } from '#provisioner/image/card/boot-partition.ts';
import { personalise, planCard } from '#provisioner/image/card/personalise.ts';
import { useTool } from '#provisioner/image/tools.ts';
import type { Seed } from '#provisioner/seed/seed.ts';
import type { Sponsor } from '#provisioner/sponsor/sponsor.ts';
import type { Session } from '#provisioner/ssh/session.ts';
import { personaliseFolder } from './card-folder.ts';
import { admissionSteps, INVITATION_MS_DEFAULT, packedAgent, withInvitation } from './card-invitation.ts';
import { seedOptions, seedsOf } from './card-seeds.ts';
import { TOO_SMALL, writeCard, writeOptions } from './card-writing.ts';
import { findSponsor } from './colonize.ts';
import { viaOption } from './options.ts';
import { makeRunContext, type RunContext } from './run-context.ts';

/** The error codes for a bad system image or SD card. These errors are also reported to the mesh. */
const TOLD: ReadonlySet<string> = new Set<FaultCode>([
  ERROR_CODE.imageToolFailed,
  ERROR_CODE.systemImageUnusable,
  ERROR_CODE.cardDisappeared,
  ERROR_CODE.cardVerificationFailed,
]);

/** The options of `--personalise`. */
export const cardOptions: readonly OptionSpec[] = [
  {
    flags: '--personalise <image>',
    text: 'a system image file, or the mounted boot folder of an SD card, with roboNet or with Raspberry Pi OS from November 2025 on',
  },
  ...seedOptions,
  viaOption,
  { flags: '--remote', text: 'the machine joins as a remote device, which holds only its own apps and data' },
  {
    flags: '--unconfirmed',
    text: 'the machine joins, but gets no apps or passwords until you run `robonet node confirm`',
  },
  {
    flags: '--expires <duration>',
    text: 'how long the invitations are valid',
    parse: parseDuration,
    default: INVITATION_MS_DEFAULT,
    defaultText: '7d',
  },
  ...writeOptions,
];

interface CardContext extends RunContext {
  readonly invocation: Invocation;
  readonly context: VerbContext;
  readonly work: string;
  readonly master: string;
  readonly sponsor: () => Promise<Sponsor>;
}

/** Makes one SD card or disk file for each `--name`. With `--write`, at most one name is allowed. */
export async function makeCards(invocation: Invocation, context: VerbContext): Promise<ExitCode> {
  const { output, signal } = context;
  const image = invocation.text('personalise') ?? '';
  // On Windows, `E:` alone means the working directory of that drive.
  if (existsSync(image) && (await stat(image)).isDirectory())
    return personaliseFolder(resolve(image.replace(/^[a-z]:$/i, '$&/')), invocation, context);
  // A user's mistake is not reported to the mesh.
  await expectImage(image);
  if (process.platform !== 'linux')
    throw new Fault(ERROR_CODE.imageToolMissing, 'an image file can be personalised only on Linux', {
      next: 'Write the card with Raspberry Pi Imager, insert it again, and give its boot folder to --personalise.',
    });
  const tools = makeRunContext(invocation, context);
  const device = invocation.text('write');
  const seeds = await seedsOf(invocation, tools.asker, output);
  if (device !== undefined && seeds.length > 1)
    throw new Fault(
      ERROR_CODE.invalidCommandLine,
      `${String(seeds.length)} boards were named, but there is one card in ${device}`,
      {
        next: 'Write one card after the other, or leave out --write.',
      },
    );
  const folder = resolve(invocation.text('out') ?? '.');
  const placeOf = ({ name }: Seed): string =>
    device ?? join(folder, `${basename(image).replace(/\.img(\.\w+)?$/, '')}-${name ?? 'card'}.img`);
  if (invocation.flag('dryRun')) {
    const invited = seeds.flatMap((seed) => admissionSteps(seed, seed.name ?? 'this card', invocation));
    const would = [
      ...invited,
      ...seeds.map((seed) => (device === undefined ? `write ${placeOf(seed)}` : `erase ${device} and write the card`)),
    ];
    sayWould(context, ...would);
    return EXIT.ok;
  }
  await mkdir(folder, { recursive: true });
  const work = await mkdtemp(join(folder, '.card-'));
  const kept: Session[] = [];
  let sponsor: Promise<Sponsor> | null = null;
  const master = join(work, 'master.img');
  const runContext: CardContext = {
    ...tools,
    invocation,
    context,
    work,
    master,
    sponsor: () => {
      sponsor ??= findSponsor(invocation, context, tools, kept);
      return sponsor;
    },
  };
  const cards: object[] = [];
  try {
    output.note(`unpacking ${basename(image)}`);
    await openImage(image, master, signal);
    for (const seed of seeds) cards.push(await makeCard(seed, placeOf(seed), runContext));
    output.document('cards', { cards });
    return EXIT.ok;
  } catch (error) {
    if (isFault(error) && (TOLD.has(error.code) || error.cause === TOO_SMALL))
      await tellMesh(seeds.slice(cards.length), error, runContext);
    throw error;
  } finally {
    tools.live.clear();
    await rm(work, { recursive: true, force: true });
    for (const session of kept) await session.close();
  }
}

/**
 * Reports to the mesh why no SD card was made for these machines. If no node is reachable, prints a note and does not
 * throw, so that the caller's original error stays the result.
 */
async function tellMesh(
  seeds: readonly Seed[],
  { message, code }: Fault,
  { sponsor, context, live }: CardContext,
): Promise<void> {
  live.clear();
  const boards = `${seeds[0]?.name ?? 'a board'}${seeds.length > 1 ? ` and ${String(seeds.length - 1)} more` : ''}`;
  try {
    const member = await sponsor();
    const isTold = await member.cardFailed(`no card was made for ${boards}: ${message} (${code})`);
    context.output.note(
      isTold
        ? 'the failure was reported to the mesh: `robonet events`'
        : `the failure was not reported to the mesh: ${member.where} did not accept the report`,
    );
  } catch (error) {
    if (!isFault(error)) throw error;
    context.output.note(`the failure could not be reported to the mesh: ${error.message}`);
  }
}

async function makeCard(plain: Seed, place: string, runContext: CardContext): Promise<object> {
  const { invocation, context, work, master } = runContext;
  const name = plain.name ?? 'card';
  const disk = join(work, `card-${name}.img`);
  const isWritten = invocation.text('write') !== undefined;
  const plan = await planCard(await imagePartition(master), plain);
  for (const warning of plan.warnings) context.output.note(`warning: ${warning}`);
  // Check the device before requesting an invitation.
  const write = isWritten ? await writeCard(place, (await stat(master)).size, runContext) : null;
  const admission = await withInvitation(plan, runContext, async (invited) => {
    await useTool(['cp', '--sparse=auto', '--reflink=auto', master, disk], { signal: context.signal });
    await personalise(await imagePartition(disk), invited, () => packedAgent(invocation));
    if (write === null) await rename(disk, place);
    else await write(disk);
  });
  context.output.line(
    isWritten
      ? `${name}: ${place} is written and verified; put it into the board and switch it on`
      : `${name}: ${place}`,
  );
  return { name, place, ...admission };
}
