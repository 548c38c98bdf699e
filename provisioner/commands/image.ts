/**
 * `provision image`: builds a system image from a recipe, or makes SD cards from an image, each with its own seed file
 * and invitation.
 */
import { createWriteStream } from 'node:fs';
import { mkdir, mkdtemp, rm } from 'node:fs/promises';
import { join, resolve } from 'node:path';
import { pipeline } from 'node:stream/promises';
import { createGunzip } from 'node:zlib';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { EXIT, type ExitCode } from '#core/errors/exit-codes.ts';
import { Fault } from '#core/errors/fault.ts';
import type { Invocation } from '#core/node/command-line/invocation.ts';
import { sayWould } from '#core/node/command-line/say-would.ts';
import { dryRunOption, type OptionSpec, type VerbContext, type VerbSpec, under } from '#core/node/command-line/verb.ts';
import { formatBytes } from '#core/terminal/size.ts';
import { findAgentImages } from '#provisioner/agents/agent-images.ts';
import { assemble, expectAgentFor } from '#provisioner/image/assemble.ts';
import { baseKey, baseOf, imageCache } from '#provisioner/image/base.ts';
import { publish } from '#provisioner/image/publish.ts';
import { findRecipes, type Recipe } from '#provisioner/image/recipes.ts';
import { addCheck, addWarning } from '#provisioner/image/start-check.ts';
import { seedText } from '#provisioner/seed/seed-text.ts';
import { cardOptions, makeCards } from './card.ts';
import { agentsOption, loginOptions } from './options.ts';

const buildOptions: readonly OptionSpec[] = [
  { flags: '--mirror <address>', text: 'URL of a Debian mirror or snapshot' },
  { flags: '--no-pack', text: 'write only the raw image, without a compressed copy, checksum or description' },
  {
    flags: '--only-pc',
    text: 'mini-pc: build a smaller image faster, without the wrong-card message for a Raspberry Pi',
  },
  { flags: '--recipes <folder>', text: 'use the recipes in this folder instead of the bundled ones' },
];

export const imageVerb: VerbSpec = {
  name: 'image',
  summary: 'prepare an SD card that joins the mesh on first boot, or build a system image',
  description:
    'For a Raspberry Pi, write Raspberry Pi OS with Imager and give the mounted card to --personalise: it adds the agent and an invitation, and keeps your settings. A recipe builds a small Debian image with the agent, which --personalise takes too.',
  arguments: [{ form: '[recipe]', text: 'what to build: raspberry-pi or mini-pc' }],
  options: [
    { flags: '--out <folder>', text: 'output folder (default: the current folder)' },
    agentsOption,
    { flags: '-y, --yes', text: 'do not prompt' },
    dryRunOption,
    ...under('Build an image', buildOptions),
    ...under('Make cards', cardOptions),
    ...under('SSH login for --via', loginOptions),
  ],
  examples: [
    [
      'provision image --personalise /media/me/bootfs',
      'a card that Raspberry Pi Imager wrote; the board joins your mesh when it starts',
    ],
    ['provision image --personalise /media/me/bootfs --setup', 'the first card; start the mesh from a phone'],
    ['provision image raspberry-pi', 'build the image, once'],
    [
      'provision image --personalise robonet-raspberry-pi.img.xz --name attic --write /dev/sdb',
      'write a card; the board joins your mesh when it starts',
    ],
    [
      'provision image --personalise robonet-raspberry-pi.img.xz --name shed --wifi Home --wifi-country DE',
      'a disk file for one board with Wi-Fi',
    ],
    [
      'provision image --personalise raspios-lite-arm64.img.xz --name lab-1 --name lab-2 --out cards',
      'two cards of Raspberry Pi OS, two invitations',
    ],
  ],
  exits: [
    [EXIT.badInput, 'the image or the seed is invalid'],
    [EXIT.unavailable, 'a tool is missing, or no member can create an invitation'],
    [EXIT.notPermitted, 'refused to write to the disk'],
  ],
  run: async (invocation, context) =>
    invocation.text('personalise') === undefined
      ? await build(invocation, context)
      : await makeCards(invocation, context),
};

async function build(invocation: Invocation, context: VerbContext): Promise<ExitCode> {
  const { output, signal } = context;
  const recipe = chosenRecipe(invocation);
  const warned = warnedRecipe(recipe, invocation);
  const folder = resolve(invocation.text('out') ?? '.');
  const disk = join(folder, `${recipe.name}.img`);
  const mirror = invocation.text('mirror') ?? null;
  const agents = findAgentImages(invocation.text('agents') ?? null);
  const agent = await agents.describe(recipe.architecture === 'arm64' ? 'arm64' : 'x64');
  if (invocation.flag('dryRun')) {
    const would = [
      `reuse or build the Debian system ${recipe.id}-${baseKey(recipe, mirror)} in ${imageCache()}: ${recipe.packages.join(' ')}`,
      `add the agent ${agent.sha256.slice(0, 12)} (${formatBytes(agent.bytes)}) and ${String(recipe.files.size)} files`,
      ...(warned === undefined
        ? []
        : [
            `reuse or build ${warned.id}-${baseKey(warned, mirror)}, whose kernel shows a wrong-card message on a Raspberry Pi`,
          ]),
      `write ${disk}${invocation.flag('pack') ? '.xz with checksum, block map and description' : ''}`,
    ];
    sayWould(context, ...would);
    return EXIT.ok;
  }
  await mkdir(folder, { recursive: true });
  const building = { mirror, signal, progress: (text: string): void => output.note(text) };
  if (warned !== undefined)
    output.note('adding Raspberry Pi boot files for the wrong-card message; --only-pc skips this');
  const other = warned === undefined ? null : { recipe: warned, disk: (await baseOf(warned, building)).disk };
  const base = await baseOf(recipe, building);
  const work = await mkdtemp(join(folder, '.image-'));
  try {
    output.note('adding the agent');
    const executable = join(work, 'robonet');
    await pipeline(agents.open(agent), createGunzip(), createWriteStream(executable));
    await expectAgentFor(recipe, executable);
    await assemble({ recipe, base: base.disk, agent: executable, seed: seedText({}), output: disk });
    await addCheck({ recipe, disk });
    if (other !== null) await addWarning({ recipe, disk }, other);
  } finally {
    await rm(work, { recursive: true, force: true });
  }
  if (!invocation.flag('pack')) {
    output.line(disk);
    output.document('image', { recipe: recipe.id, disk });
    return EXIT.ok;
  }
  output.note('compressing; this takes a few minutes');
  const published = await publish(recipe, disk, base.packages);
  await rm(disk);
  output.line(
    `${published.image}  ${formatBytes(published.bytes)}, ${formatBytes(published.diskBytes)} on the card, SHA-256 ${published.sha256}`,
  );
  output.document('image', { recipe: recipe.id, ...published });
  return EXIT.ok;
}

/**
 * Returns the Raspberry Pi recipe whose boot files are added to a PC image, so that a Pi can show a wrong-card message.
 * Undefined for other images and with `--only-pc`.
 */
function warnedRecipe({ boot }: Recipe, invocation: Invocation): Recipe | undefined {
  if (boot !== 'grub' || invocation.flag('onlyPc')) return undefined;
  return findRecipes(invocation.text('recipes') ?? null).find((other) => other.boot === 'raspberry-pi');
}

function chosenRecipe(invocation: Invocation): Recipe {
  const recipes = findRecipes(invocation.text('recipes') ?? null);
  const wanted = invocation.argument(0);
  const recipe = recipes.find(({ id }) => id === wanted);
  if (recipe !== undefined) return recipe;
  const list = recipes.map(({ id, summary }) => `${id} (${summary})`).join('; ');
  throw new Fault(
    ERROR_CODE.invalidCommandLine,
    wanted === undefined ? 'no image was named' : `there is no recipe "${wanted}"`,
    {
      next: `Choose one: ${list}.`,
    },
  );
}
