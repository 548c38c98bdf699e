import { createHash } from 'node:crypto';
import { SHOWN_CHARACTERS } from '#mesh/approvals/order-text.ts';
import type { TaskOrder } from './task.ts';

export interface RunIdentity {
  /** The command and its variables, shortened, as shown to approvers and in the audit log. */
  readonly command: string;
  readonly digest: string;
}

/**
 * Returns the text and the digest that identify a run in its approval. The digest covers a random token that is not in
 * the log, so only the requester can use the approval.
 */
export function identifyRun({
  grantToken,
  command,
  isSkill = false,
  environment,
  files = [],
  outputs = [],
  fromStore = [],
}: Omit<TaskOrder, 'id' | 'attempt'>): RunIdentity {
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
  return {
    command: [...command, ...variables].join(' ').slice(0, SHOWN_CHARACTERS.command),
    digest: createHash('sha256').update(JSON.stringify(covered)).digest('hex'),
  };
}
