/** The catalogue of high-risk commands and their approval rules. A release need not implement every command listed here. */

export const RISKS = ['none', 'service', 'membership', 'policy', 'irreversible'] as const;

/**
 * The worst result of a mistaken command: none, an outage, a lost member, changed rules, or lost data. It is also the command's class, for which a quorum can
 * be set.
 */
export type Risk = (typeof RISKS)[number];

export interface Operation {
  readonly name: OperationName;
  /** The description shown to users, followed by "on kitchen, cellar". */
  readonly what: string;
  readonly risk: Risk;
  /** Whether at least one approval must be given by a person. */
  readonly person: boolean;
  /** Whether the command has target nodes. */
  readonly targets: 'some' | 'none';
  /** Whether the command acts against its targets, which then cannot vote on it. */
  readonly against: boolean;
  /** Whether a node runs the command on itself: only its single target may request it, and it needs no approval. */
  readonly own: boolean;
  /**
   * How the command takes effect. `in-turn`: its targets execute it one at a time. `by-log`: every node applies it with
   * its certificate's log entry.
   */
  readonly runs: 'in-turn' | 'by-log';
  /** The mesh version that introduced the command; 1 if absent. */
  readonly since?: number;
}

const NAMES = [
  'drill', 'drain', 'undrain', 'agent-restart', 'reboot', 'shutdown', 'wipe', 'agent-push', 'service-restart', 'package-update', 'file-put', 'folder-copy', 'member-leave', 'member-remove', 'member-close', 'member-bar',
  'member-convict', 'member-unbar', 'member-settle', 'voter-add', 'voter-remove', 'quorum-set', 'policy-set', 'profile-set', 'tier-raise', 'author-pin', 'token-voter',
  'secret-export', 'federation-create', 'federation-delete', 'disaster-recovery', 'operator-add', 'operator-revoke', 'store-write',
] as const; // oxfmt-ignore

export type OperationName = (typeof NAMES)[number] | `feature-${Risk}`;

const onNodes = { targets: 'some', against: false, runs: 'in-turn', person: false, own: false } as const;
const inLog = { targets: 'none', against: false, runs: 'by-log', person: false, own: false } as const;

export const OPERATIONS: readonly Operation[] = [
  { name: 'drill', what: 'run a drill, which changes nothing', risk: 'none', ...onNodes },
  { name: 'drain', what: 'drain nodes', risk: 'service', ...onNodes },
  { name: 'undrain', what: 'return nodes to service', risk: 'none', ...onNodes },
  { name: 'agent-restart', what: 'restart the agents', risk: 'service', ...onNodes },
  { name: 'reboot', what: 'reboot the machines', risk: 'service', ...onNodes },
  { name: 'shutdown', what: 'shut the machines down', risk: 'service', ...onNodes, person: true },
  { name: 'wipe', what: 'wipe the machines', risk: 'irreversible', ...onNodes, person: true },
  { name: 'agent-push', what: 'install another agent', risk: 'service', ...onNodes },
  { name: 'service-restart', what: 'restart a service', risk: 'service', ...onNodes },
  { name: 'package-update', what: 'install package updates', risk: 'service', ...onNodes },
  { name: 'file-put', what: 'put a file', risk: 'service', ...onNodes, person: true },
  { name: 'folder-copy', what: 'copy new files from a folder', risk: 'none', ...onNodes },
  { name: 'member-leave', what: 'leave the mesh', risk: 'membership', ...inLog, targets: 'some', own: true },
  { name: 'member-remove', what: 'remove members', risk: 'membership', ...inLog, targets: 'some', against: true },
  {
    name: 'member-close',
    what: 'close the identities of members',
    risk: 'membership',
    ...inLog,
    targets: 'some',
    against: true,
  },
  {
    name: 'member-bar',
    what: 'ban members permanently',
    risk: 'membership',
    ...inLog,
    targets: 'some',
    against: true,
    person: true,
  },
  {
    name: 'member-convict',
    what: 'ban members that signed conflicting statements',
    risk: 'membership',
    ...inLog,
    targets: 'some',
    against: true,
  },
  { name: 'member-unbar', what: 'unban members', risk: 'membership', ...inLog, targets: 'some', person: true },
  {
    name: 'member-settle',
    what: 'resolve an identity conflict',
    risk: 'membership',
    ...inLog,
    targets: 'some',
    against: true,
    person: true,
  },
  { name: 'voter-add', what: 'add voters', risk: 'membership', ...inLog, targets: 'some' },
  { name: 'voter-remove', what: 'remove voters', risk: 'membership', ...inLog, targets: 'some', against: true },
  { name: 'quorum-set', what: 'change how many approvals a command needs', risk: 'policy', ...inLog },
  { name: 'policy-set', what: 'change the policy', risk: 'policy', ...inLog },
  { name: 'profile-set', what: 'change how fast trust grows', risk: 'policy', ...inLog },
  { name: 'tier-raise', what: 'give a plugin more rights', risk: 'policy', ...inLog, person: true },
  { name: 'author-pin', what: 'trust the author of a plugin', risk: 'policy', ...inLog, person: true },
  { name: 'token-voter', what: 'invite a voter', risk: 'membership', ...inLog, person: true },
  { name: 'secret-export', what: 'export secrets', risk: 'irreversible', ...inLog, person: true },
  { name: 'federation-create', what: 'federate with another mesh', risk: 'policy', ...inLog, person: true },
  { name: 'federation-delete', what: 'end a federation', risk: 'policy', ...inLog, person: true },
  {
    name: 'disaster-recovery',
    what: 'recover the mesh without its majority',
    risk: 'irreversible',
    ...inLog,
    person: true,
  },
  { name: 'operator-add', what: 'add an operator', risk: 'policy', ...inLog, person: true, since: 2 },
  { name: 'operator-revoke', what: 'revoke an operator', risk: 'policy', ...inLog, person: true, since: 2 },
  { name: 'store-write', what: 'change protected keys', risk: 'policy', ...inLog, person: true, since: 2 },
  // Features declare their own operations (feature-args.ts). Each target checks the class against its own declaration.
  ...RISKS.map((risk): Operation => ({
    name: `feature-${risk}`,
    what: 'run an operation',
    risk,
    ...onNodes,
    person: risk !== 'none' && risk !== 'service',
    since: 2,
  })),
];

const BY_NAME: ReadonlyMap<string, Operation> = new Map(OPERATIONS.map((operation) => [operation.name, operation]));

/** The setting for the Raft quorum: how many voters commit an entry or elect a leader. */
export const LOG_QUORUM = 'decisions';

/** The name of the setting for how many different admins must sign a command that needs manual approval. */
export const ADMIN_QUORUM = 'admins';

/** The name under which a quorum can be set: a command, a risk class, the Raft log, or the admins' signatures. */
export type CommandName = OperationName | Risk | typeof LOG_QUORUM | typeof ADMIN_QUORUM;

/** The commands selected by a command name or a class name. Empty for an unknown name. */
export function operationsOf(name: string): readonly Operation[] {
  return OPERATIONS.filter((operation) => operation.name === name || operation.risk === name);
}

export function commandNameOf(name: string): CommandName | undefined {
  return (
    operationOf(name)?.name ??
    RISKS.find((risk) => risk === name) ??
    (name === LOG_QUORUM || name === ADMIN_QUORUM ? name : undefined)
  );
}

/** Whether a manual approval is needed: if the catalogue says so, and for every command that nodes execute in a single-voter mesh (ADR 0020). */
export function takesPerson(operation: Operation | undefined, voters: number): boolean {
  return operation?.person === true || (voters === 1 && operation?.runs === 'in-turn');
}

export function operationOf(name: string): Operation | undefined {
  return BY_NAME.get(name);
}
