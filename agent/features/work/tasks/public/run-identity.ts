import { singleQuoted } from '#core/terminal/quoting.ts';
import { createHash } from 'node:crypto';
import { SHOWN_CHARACTERS } from '#mesh/approvals/order-text.ts';
import type { TaskOrder } from './task.ts';

/** The first mesh version in which every node accepts a grant whose command is quoted. */
export const QUOTING_VERSION = 3;

export interface RunIdentity {
  /** The command and its variables, shortened, as shown to approvers and in the audit log. */
  readonly command: string;
  readonly digest: string;
}

/**
 * Returns the text and the digest that identify a run in its approval. The digest covers a random token that is not in
 * the log, so only the requester can use the approval.
 */
export function identifyRun(order: Omit<TaskOrder, 'id' | 'attempt'>, meshVersion = QUOTING_VERSION): RunIdentity {
  const { grantToken, command, isSkill = false, environment, files = [], outputs = [], fromStore = [] } = order;
  const variables = Object.entries(environment)
    .map(([name, value]) => `${name}=${value}`)
    .sort();
  const covered = [
    grantToken,
    command,
    isSkill,
    variables,
    files.map(({ name, bytes }) => [name, bytes]),
    outputs,
    ...fromStore.map(({ name }) => name),
  ];
  const shown =
    meshVersion >= QUOTING_VERSION ? commandLine(command, environment) : [...command, ...variables].join(' ');
  return {
    command: shown.slice(0, SHOWN_CHARACTERS.command),
    digest: createHash('sha256').update(JSON.stringify(covered)).digest('hex'),
  };
}

/** Formats a command as it is typed in a shell, so that a reader can tell its variables and arguments apart. */
export function commandLine(command: readonly string[], environment: TaskOrder['environment']): string {
  const variables = Object.entries(environment).map(([name, value]) => `${quote(name)}=${quote(value)}`);
  return [...variables.sort(), ...command.map(quote)].join(' ');
}

/** Approvals cover the quoted command, so the set of plain words must not change. */
function quote(word: string): string {
  return /^[\w./:@,+-]+$/.test(word) ? word : singleQuoted(word);
}
