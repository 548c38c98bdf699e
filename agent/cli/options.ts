/** Arguments, options and exit codes that several commands share. */
import { nodeNames } from '#agent/cli/connection.ts';
import { EXIT } from '#core/errors/exit-codes.ts';
import { type ArgumentSpec, dryRunOption, type OptionSpec } from '#core/node/command-line/verb.ts';
import { parseHostPort } from '#core/terminal/address.ts';
import { parsed, type Parsed, problem } from '#core/terminal/parsed.ts';

export const nodeArgument: ArgumentSpec = {
  form: '<node>',
  text: 'name, fingerprint or identity of a node',
  complete: nodeNames,
};

export const peerOption: OptionSpec = {
  flags: '--peer <host[:port]>',
  text: 'also try this address (repeatable)',
  repeatable: true,
  parse: addressText,
};

export const noStartOption: OptionSpec = {
  flags: '--no-start',
  text: 'do not start the agent; with init and join, do not install it either',
};

/** Exit code 69 of commands that need the agent. */
export const agentSilent = [EXIT.unavailable, 'the agent is not running'] as const;

/** Exit code 77 of commands that change the mesh. */
export const refused = [EXIT.notPermitted, 'the mesh or an operator refused it'] as const;

/** Exit code 77 of commands that need approval. */
export const notApproved = [EXIT.notPermitted, 'denied, or not approved in time: nothing was done'] as const;

/** Exit code 1 of commands that run on nodes one at a time. */
export const machineFailed = [EXIT.failed, 'a node failed, and the remaining nodes were skipped'] as const;

/** The reason given with a request, an approval or a denial. */
export const reasonOption: OptionSpec = {
  flags: '--reason <text>',
  text: 'your reason, which is recorded in the audit log',
};

export const ignoredYesOption: OptionSpec = {
  flags: '--yes',
  text: 'has no effect: this command never asks for confirmation',
  hidden: true,
};

/** The options of a command that requests a high-risk command. */
export const highRiskOptions: readonly OptionSpec[] = [
  { flags: '--yes', text: 'do not ask for confirmation' },
  reasonOption,
  dryRunOption,
];

/** The node selection and reason, for every command that changes machines. */
export const machineOptions: readonly OptionSpec[] = [
  { flags: '--on <node>', text: 'select this node (repeatable)', repeatable: true, complete: nodeNames },
  {
    flags: '--needs <list>',
    text: 'select all nodes that meet these requirements, as in `run` (repeatable)',
    repeatable: true,
  },
  { flags: '--all', text: 'all nodes', conflicts: ['on'] },
  reasonOption,
  dryRunOption,
];

/** Parses a count from 1 to 1000. */
export function parseCount(text: string): Parsed<number> {
  const count = Number(text);
  return /^\d{1,4}$/.test(text) && count >= 1 && count <= 1_000
    ? parsed(count)
    : problem(`'${text}' is not a number from 1 to 1000`);
}

function addressText(text: string): Parsed<string> {
  const place = parseHostPort(text);
  return place.kind === 'value' ? parsed(text) : place;
}

export const noSuitableNode = [
  EXIT.unavailable,
  'no node meets the requirements, or the agent is not running',
] as const;

/**
 * The options of a command that removes a node or its data, which decide whether data with no other copy may be lost.
 */
export const onlyCopyOptions: readonly OptionSpec[] = [
  { flags: '-y, --yes', text: 'accept the loss of data that may exist nowhere else' },
  { flags: '--if-copied', text: 'fail if the node has data that may exist nowhere else, also in a dry run' },
];
