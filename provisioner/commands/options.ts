/** The options of `provision`, grouped by topic. The parser, the help and the shell completion all use these tables. */
import type { Invocation } from '#core/node/command-line/invocation.ts';
import type { OptionSpec } from '#core/node/command-line/verb.ts';
import { dryRunOption } from '#core/node/command-line/verb.ts';
import { parsePort } from '#core/terminal/address.ts';
import { parseDuration } from '#core/terminal/duration.ts';
import { parsed, problem, type Parsed } from '#core/terminal/parsed.ts';
import { NODE_CLASSES, type NodeClass } from '#mesh/node/state/views.ts';
import { userProblem } from '#provisioner/ssh/host-name.ts';
import { TRANSPORTS } from '#provisioner/ssh/resolve.ts';
import { WATCH_POLICIES } from '#provisioner/watch/policy.ts';

/**
 * The largest value of `--parallel`. More hosts at a time do not make a run faster, and slow down the network and the
 * inviting node.
 */
export const parallelMax = 64;

export const scanOptions: readonly OptionSpec[] = [
  { flags: '--scan', text: 'find machines on the LAN, without logging in or changing anything' },
  { flags: '--sweep', text: 'with --scan: also probe port 22 of every local address, at a limited rate' },
  {
    flags: '--timeout <duration>',
    text: 'with --scan: how long to scan (default 10s, at most 10m)',
    parse: parseScanTime,
  },
];

export const watchOptions: readonly OptionSpec[] = [
  {
    flags: '--watch',
    text: 'scan continuously and provision new machines according to --policy',
    conflicts: ['scan', 'undo', 'found'],
  },
  {
    flags: '--policy <policy>',
    text: 'with --watch, which machines to provision: never (none), ask (prompt), invited (named here or in --inventory), prepared (those that prove to be yours), known-vendor or all; each starts at trust 0',
    choices: WATCH_POLICIES,
    default: 'ask',
  },
  {
    flags: '--maker <name>',
    text: 'with --policy known-vendor: the vendor to accept (repeatable; default: Raspberry Pi)',
    repeatable: true,
  },
  {
    flags: '--card-key <file>',
    text: 'with --watch: the SSH key line on your cards; confirm each machine that shows the secret in its comment',
  },
  {
    flags: '--confirmed-hosts <file>',
    text: 'with --watch: confirm each machine whose SSH host key has a SHA256 fingerprint in this file',
  },
  {
    flags: '--verify',
    text: 'with --watch: confirm each machine whose host key is in known_hosts; no effect with --accept-new',
  },
  { flags: '--remove-key <key>', text: 'with --watch: remove this public SSH key from each machine that has joined' },
  { flags: '--every <duration>', text: 'with --watch: time between scans (default 1m)', parse: parseScanTime },
  { flags: '--once', text: 'with --watch: scan once, and fail if provisioning is not possible' },
];

export const loginOptions: readonly OptionSpec[] = [
  {
    flags: '-u, --user <name>',
    text: 'log in as this user (default: from ~/.ssh/config, or your user name)',
    parse: parseUser,
  },
  { flags: '-p, --port <port>', text: 'SSH port', parse: parsePort },
  { flags: '-i, --identity <file>', text: 'private key to offer first', repeatable: true },
  {
    flags: '--password-file <file>',
    text: 'read the login password from the first line of this file (- for standard input)',
  },
  { flags: '--ask-password', text: 'ask once for the login password of all hosts', conflicts: ['passwordFile'] },
  {
    flags: '--sudo-password-file <file>',
    text: 'read the sudo password from the first line of this file (default: the login password)',
  },
  {
    flags: '--ask-sudo-password',
    text: 'ask once for the sudo password of all hosts',
    conflicts: ['sudoPasswordFile'],
  },
  {
    flags: '--host-keys <mode>',
    text: 'unknown host keys: strict refuses them, ask prompts, accept-new prints and records them',
    choices: ['strict', 'ask', 'accept-new'],
  },
  {
    flags: '--accept-new',
    text: 'same as --host-keys accept-new; changed keys are always refused',
    conflicts: ['hostKeys'],
  },
  {
    flags: '--transport <client>',
    text: 'SSH client (default auto: the installed ssh when your SSH configuration needs it, else the built-in one)',
    choices: TRANSPORTS,
  },
];

export const viaOption: OptionSpec = {
  flags: '--via <host>',
  text: 'create the invitations on this member, over SSH; use a voter if the mesh is only hours old',
  conflicts: ['found'],
};

export const agentsOption: OptionSpec = {
  flags: '--agents <folder>',
  text: 'folder with robonet-linux-x64.gz and robonet-linux-arm64.gz (default: the bundled agents)',
};

export const inventoryOptions: readonly OptionSpec[] = [
  { flags: '--inventory <file>', text: 'read the hosts from a list, a YAML file or an Ansible inventory' },
  { flags: '--limit <pattern>', text: 'only these hosts or groups of the inventory, such as pis,!attic' },
];

export const classOption: OptionSpec = {
  flags: '--class <class>',
  text: 'what the new nodes are: server, edge (a robot, kiosk or sensor box) or laptop (default: detected)',
  choices: NODE_CLASSES,
};

export const chosenClass = (invocation: Invocation): NodeClass | undefined =>
  NODE_CLASSES.find((known) => known === invocation.text('class'));

export const runOptions: readonly OptionSpec[] = [
  ...inventoryOptions,
  viaOption,
  { flags: '--found <name>', text: 'create a mesh with this name on the first host' },
  classOption,
  {
    flags: '--no-escrow',
    text: "leave each host's next key on the host (default: move it here; see `provision escrow list`)",
  },
  {
    flags: '--configure-host',
    text: 'without asking, add rules to an active ufw, and with --podman enable the memory controller',
  },
  {
    flags: '--podman',
    text: 'also install Podman, so that the hosts can run containers',
    conflicts: ['undo'],
  },
  agentsOption,
  {
    flags: '--export-agents <folder>',
    text: 'only write the bundled agents into this folder',
    conflicts: ['agents', 'dryRun', 'scan', 'watch', 'undo'],
  },
  { flags: '--parallel <count>', text: `hosts at a time (default 10, at most ${parallelMax})`, parse: parseParallel },
  { flags: '-y, --yes', text: 'do not prompt; with --scan, select every candidate' },
  { flags: '--undo', text: 'remove the hosts from the mesh and uninstall the agent; run `robonet node drain` first' },
  {
    flags: '--force',
    text: 'with --undo: also delete the volumes that a node holds, and remove a voter that cannot leave',
  },
  {
    flags: '--upgrade',
    text: 'install this build on hosts that run an older or another one, one at a time; for a published release, use `robonet update start`',
    conflicts: ['undo', 'watch'],
  },
  {
    flags: '--replace',
    text: "give each host the place of the offline member with its host name or board, and close that member's identity for good",
    conflicts: ['undo', 'watch', 'found', 'scan'],
  },
  dryRunOption,
];

function parseParallel(text: string): Parsed<number> {
  const number = Number(text);
  return Number.isInteger(number) && number >= 1 && number <= parallelMax
    ? parsed(number)
    : problem(`'${text}' is not a number from 1 to ${parallelMax}`);
}

/** The shortest and, below, the longest duration that `--timeout` and `--every` accept. */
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
