/**
 * Builds the settings for each SD card's seed file from `--seed` and the command-line options, which override that
 * file.
 */
import { randomInt } from 'node:crypto';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault } from '#core/errors/fault.ts';
import type { Invocation } from '#core/node/command-line/invocation.ts';
import type { OptionSpec, VerbContext } from '#core/node/command-line/verb.ts';
import { readTextFile } from '#core/node/read-text-file.ts';
import { splitLines } from '#core/node/text-encoding.ts';
import { parsePassword } from '#core/node/user-files/password.ts';
import type { Asker } from '#provisioner/screens/asker.ts';
import { reservedNameFault } from '#mesh/admission/names.ts';
import { readSeed, SEED_BYTES_MAX, SEED_NAME, type Seed, seedComplaint } from '#provisioner/seed/seed.ts';
import { seedText } from '#provisioner/seed/seed-text.ts';
import { INSTALLER_USES } from './card-invitation.ts';
import { chosenClass, classOption } from './options.ts';

export const seedOptions: readonly OptionSpec[] = [
  { flags: '--name <name>', text: 'name of the new node; repeat it to make several SD cards', repeatable: true },
  {
    flags: '--wifi <network>',
    text: 'Wi-Fi network name; prompts for the password unless --wifi-password-file is given',
  },
  { flags: '--wifi-password-file <file>', text: 'read the Wi-Fi password from the first line of this file' },
  { flags: '--wifi-country <code>', text: 'two-letter country code for the radio, such as DE' },
  { flags: '--ssh-key <file>', text: 'public key that may log in over SSH; without one, SSH stays off' },
  { flags: '--time-zone <zone>', text: 'time zone, such as Europe/Berlin' },
  classOption,
  { flags: '--mesh <name>', text: 'join this mesh by approval instead of by invitation', conflicts: ['via'] },
  {
    flags: '--setup',
    text: 'write a set-up code instead of an invitation, to start or join a mesh from a phone',
    conflicts: ['via', 'mesh'],
  },
  {
    flags: '--installer',
    text: `make a USB stick that installs up to ${INSTALLER_USES} PCs whose disks are all empty`,
    conflicts: ['name'],
  },
  { flags: '--seed <file>', text: `read the other settings from this ${SEED_NAME}` },
];

/**
 * Returns the seed file settings for each `--name`, or one unnamed set. Each is validated with the parser that the
 * agent uses at boot.
 */
export async function seedsOf(
  invocation: Invocation,
  asker: Asker,
  output: VerbContext['output'],
): Promise<readonly Seed[]> {
  const file = invocation.text('seed');
  const given = file === undefined ? {} : readSeedFile(file, output);
  const wanted: Seed = { ...given, ...(await wifiOf(invocation, asker)), ...keyOf(invocation), ...plainOf(invocation) };
  if (invocation.text('wifi') !== undefined && wanted.wifi?.password === undefined)
    output.note('warning: no Wi-Fi password was given, so the board looks for an open network');
  if (/^\s|\s$/.test(wanted.wifi?.password ?? ''))
    output.note('warning: the Wi-Fi password begins or ends with a space, which is kept as part of it');
  const names = invocation.texts('name');
  const twice = names.find((name, index) => names.indexOf(name) !== index);
  if (twice !== undefined) throw new Fault(ERROR_CODE.invalidBoardSettings, `two boards have the name ${twice}`);
  const seeds = names.length === 0 ? [wanted] : names.map((name): Seed => ({ ...wanted, name }));
  const reserved = names.map(reservedNameFault).find((fault) => fault !== undefined);
  if (reserved !== undefined)
    throw new Fault(ERROR_CODE.invalidBoardSettings, reserved, { next: 'Choose another --name.' });
  return (invocation.flag('setup') ? seeds.map(withSetupCode) : seeds).map(judged);
}

function withSetupCode(seed: Seed): Seed {
  const code = Array.from({ length: 3 }, () => randomInt(1_000, 10_000)).join('-');
  return { ...seed, mesh: undefined, invitation: undefined, setup_code: seed.setup_code ?? code };
}

function plainOf(invocation: Invocation): Seed {
  const mesh = invocation.text('mesh');
  const zone = invocation.text('timeZone');
  const nodeClass = chosenClass(invocation);
  return {
    ...(invocation.flag('installer') && { install: true }),
    ...(mesh === undefined ? {} : { mesh }),
    ...(nodeClass && { class: nodeClass }),
    ...(zone === undefined ? {} : { time_zone: zone }),
  };
}

async function wifiOf(invocation: Invocation, asker: Asker): Promise<Pick<Seed, 'wifi'>> {
  const network = invocation.text('wifi');
  if (network === undefined) return {};
  const country = invocation.text('wifiCountry')?.toUpperCase();
  if (country === undefined)
    throw new Fault(ERROR_CODE.invalidCommandLine, '--wifi needs --wifi-country', {
      next: 'Add the country the board will be in, for example --wifi-country DE.',
    });
  const file = invocation.text('wifiPasswordFile');
  const password =
    file === undefined
      ? await asker.secret(`password of the Wi-Fi ${network} (empty for an open one)`)
      : wifiPassword(file);
  return { wifi: { country, network, ...(password === null || password === '' ? {} : { password }) } };
}

/** Reads the Wi-Fi password from a file. An empty file gives an empty password, which means an open network. */
function wifiPassword(file: string): string {
  const text = textOf(file, 'the Wi-Fi password');
  if (splitLines(text).join('') === '') return '';
  const reading = parsePassword(text);
  if (reading.kind === 'problem') throw new Fault(ERROR_CODE.invalidBoardSettings, `${file} ${reading.why}`);
  return reading.password;
}

function keyOf(invocation: Invocation): Pick<Seed, 'ssh_key'> {
  const file = invocation.text('sshKey');
  if (file === undefined) return {};
  const text = textOf(file, 'the SSH key');
  if (text.includes('PRIVATE KEY'))
    throw new Fault(ERROR_CODE.invalidBoardSettings, `${file} is a private key and must not be put on a card`, {
      next: `Use the public key: ${file}.pub`,
    });
  return { ssh_key: splitLines(text).filter((line) => line.trim() !== '' && !line.startsWith('#')) };
}

function readSeedFile(file: string, output: VerbContext['output']): Seed {
  const reading = readSeed(textOf(file, 'the seed'));
  if (reading.kind === 'bad') throw new Fault(ERROR_CODE.invalidBoardSettings, `${file}: ${seedComplaint(reading)}`);
  for (const warning of reading.warnings ?? []) output.note(`warning: ${file}, ${warning}`);
  return reading.seed;
}

/** Validates settings that came from options by the same rules as a seed file, and returns them. */
function judged(seed: Seed): Seed {
  const reading = readSeed(seedText(seed));
  if (reading.kind === 'seed') return reading.seed;
  throw new Fault(ERROR_CODE.invalidBoardSettings, reading.text);
}

function textOf(file: string, what: string): string {
  const read = readTextFile(file, SEED_BYTES_MAX);
  if (read.kind === 'problem')
    throw new Fault(ERROR_CODE.invalidBoardSettings, `${what} cannot be read from ${file}: ${read.why}`);
  return read.text;
}
