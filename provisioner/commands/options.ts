/** The options of `provision`, by topic; one table for parser, help and completion. */
import type { OptionSpec } from '#core/node/command-line/verb.ts';
import { dryRunOption } from '#core/node/command-line/verb.ts';
import { parsePort } from '#core/terminal/address.ts';
import { parseDuration } from '#core/terminal/duration.ts';
import { parsed, problem, type Parsed } from '#core/terminal/parsed.ts';
import { userProblem } from '#provisioner/ssh/host-name.ts';
import { TRANSPORTS } from '#provisioner/ssh/resolve.ts';
import { WATCH_POLICIES } from '#provisioner/watch/policy.ts';

/** More hosts at a time than this do not make a run faster; they make its links and the sponsor slower. */
export const parallelMax = 64;

export const scanOptions: readonly OptionSpec[] = [
  { flags: '--scan', text: 'look for machines on the LAN; changes nothing and logs into nothing' },
  { flags: '--sweep', text: 'with --scan: also look at port 22 of every address of the local subnets, gently' },
  { flags: '--timeout <duration>', text: 'with --scan: how long to look (default 10s, at most 10m; rows appear as they are found)', parse: parseScanTime },
];

export const watchOptions: readonly OptionSpec[] = [
  {
    flags: '--watch',
    text: 'be an appliance: look again and again, and make members of new machines as the policy says',
    conflicts: ['scan', 'undo', 'found'],
  },
  {
    flags: '--policy <policy>',
    text: 'with --watch, who is taken in: never anybody, ask a person, those invited (named here or in --inventory), those of a known-vendor, or all; each starts at trust 0',
    choices: WATCH_POLICIES,
    default: 'ask',
  },
  { flags: '--maker <name>', text: 'with --policy known-vendor: whose machines (repeatable; default: Raspberry Pi)', repeatable: true },
  { flags: '--every <duration>', text: 'with --watch: pause between two looks (default 1m)', parse: parseScanTime },
  { flags: '--once', text: 'with --watch: one look, and an error where it cannot do its work' },
];

export const loginOptions: readonly OptionSpec[] = [
  { flags: '-u, --user <name>', text: 'log in as this user (default: ~/.ssh/config, else your own name)', parse: parseUser },
  { flags: '-p, --port <port>', text: 'SSH port', parse: parsePort },
  { flags: '-i, --identity <file>', text: 'private key to offer first', repeatable: true },
  { flags: '--password-file <file>', text: 'the login password is the first line of this file (- for standard input)' },
  { flags: '--ask-password', text: 'ask once for the login password of all hosts', conflicts: ['passwordFile'] },
  { flags: '--sudo-password-file <file>', text: 'the sudo password is the first line of this file (default: the login password)' },
  { flags: '--ask-sudo-password', text: 'ask once for the sudo password of all hosts', conflicts: ['sudoPasswordFile'] },
  {
    flags: '--host-keys <mode>',
    text: 'unknown host keys: strict refuses, ask shows and asks, accept-new shows and records',
    choices: ['strict', 'ask', 'accept-new'],
  },
  { flags: '--accept-new', text: 'the same as --host-keys accept-new; changed keys are refused always', conflicts: ['hostKeys'] },
  {
    flags: '--transport <client>',
    text: 'SSH client (default auto: the installed ssh when your SSH configuration needs it, else the built-in one)',
    choices: TRANSPORTS,
  },
];

export const viaOption: OptionSpec = {
  flags: '--via <host>',
  text: 'let this member of the mesh (over SSH) make the invitations; in the first hours of a mesh a voter',
  conflicts: ['found'],
};

export const agentsOption: OptionSpec = {
  flags: '--agents <folder>',
  text: 'folder with robonet-linux-x64.gz and robonet-linux-arm64.gz (default: inside this program)',
};

export const inventoryOptions: readonly OptionSpec[] = [
  { flags: '--inventory <file>', text: 'take the hosts from a list, a YAML file or an Ansible inventory' },
  { flags: '--limit <pattern>', text: 'only these hosts or groups of the inventory, such as pis,!attic' },
];

export const runOptions: readonly OptionSpec[] = [
  ...inventoryOptions,
  viaOption,
  { flags: '--found <name>', text: 'let the first host found a mesh of this name' },
  { flags: '--no-escrow', text: 'leave the next key of each identity on its device (default: keep it here, `provision escrow list`)' },
  agentsOption,
  { flags: '--parallel <count>', text: `hosts at a time (default 10, at most ${parallelMax})`, parse: parseParallel },
  { flags: '-y, --yes', text: 'ask nothing: with --scan take every candidate' },
  { flags: '--undo', text: 'take the colonization of the hosts back' },
  { flags: '--force', text: 'with --undo: also remove a voter that cannot leave; its mesh may become read-only' },
  { flags: '--upgrade', text: 'upgrade hosts that run an older agent or another build, one at a time', conflicts: ['undo', 'watch'] },
  dryRunOption,
];

function parseParallel(text: string): Parsed<number> {
  const number = Number(text);
  return Number.isInteger(number) && number >= 1 && number <= parallelMax ? parsed(number) : problem(`'${text}' is not a number from 1 to ${parallelMax}`);
}

/** Nobody waits longer for a machine to say its name, and a scan of no time sees nothing. */
const scanMsMin = 1_000;
const scanMsMax = 600_000;

function parseScanTime(text: string): Parsed<number> {
  const span = parseDuration(text);
  if (span.kind === 'problem' || (span.value >= scanMsMin && span.value <= scanMsMax)) return span;
  return problem(`'${text}' is not between 1 second and 10 minutes`);
}

function parseUser(text: string): Parsed<string> {
  const why = userProblem(text);
  return why === null ? parsed(text) : problem(`'${text}' ${why}`);
}
