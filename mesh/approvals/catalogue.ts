/**
 * The commands that nobody carries out by himself, as data: what each can do, and what it takes. Which
 * of them a release can also carry out is its nodes' business; a command that stands here is governed wherever it is built.
 */

export const RISKS = ['none', 'service', 'membership', 'policy', 'irreversible'] as const;

/**
 * What goes wrong when it was the wrong command: nothing, a service is away, somebody is out, the rules have changed, data or
 * secrets are gone. Also the class of the command: all of one class can be given a quorum together.
 */
export type Risk = (typeof RISKS)[number];

/** One command. */
export interface Operation {
  readonly name: OperationName;
  /** For people: "… on kitchen, cellar". */
  readonly what: string;
  readonly risk: Risk;
  /** At least one of the approvals must be a person's. */
  readonly person: boolean;
  /** It names machines. */
  readonly targets: 'some' | 'none';
  /** It takes something away from its targets, which therefore have no say in it. */
  readonly against: boolean;
  /** Only its one target can ask for it, and needs nobody's approval. */
  readonly own: boolean;
  /** Targets act one after the other, or the log itself carries it out when it is certified. */
  readonly runs: 'in-turn' | 'by-log';
  /** The mesh version that introduced it; 1 if absent. */
  readonly since?: number;
}

const NAMES = [
  'drill', 'drain', 'undrain', 'agent-restart', 'reboot', 'shutdown', 'wipe', 'agent-push', 'service-restart', 'package-update', 'file-put', 'folder-copy', 'member-leave', 'member-remove', 'member-close', 'member-bar',
  'member-convict', 'member-unbar', 'member-settle', 'voter-add', 'voter-remove', 'quorum-set', 'policy-set', 'profile-set', 'tier-raise', 'author-pin', 'token-voter',
  'secret-export', 'federation-create', 'federation-delete', 'disaster-recovery', 'operator-add', 'operator-revoke', 'store-write',
] as const; // prettier-ignore

/** The name of a command in requests. */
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
  { name: 'member-close', what: 'close the identities of members', risk: 'membership', ...inLog, targets: 'some', against: true },
  { name: 'member-bar', what: 'ban members permanently', risk: 'membership', ...inLog, targets: 'some', against: true, person: true },
  { name: 'member-convict', what: 'ban members that signed conflicting statements', risk: 'membership', ...inLog, targets: 'some', against: true },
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
  { name: 'disaster-recovery', what: 'recover the mesh without its majority', risk: 'irreversible', ...inLog, person: true },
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

/** Not a command: how many voters must have an entry of the log before it counts, and elect who leads. */
export const LOG_QUORUM = 'decisions';

/** Not a command: how many different admins must sign a command that needs a person. */
export const ADMIN_QUORUM = 'admins';

/** What can have a quorum of its own: a command, all of one class, or the log itself. */
export type CommandName = OperationName | Risk | typeof LOG_QUORUM | typeof ADMIN_QUORUM;

/** The commands that a name means: one, or all of a class; none where it is neither. */
export function operationsOf(name: string): readonly Operation[] {
  return OPERATIONS.filter((operation) => operation.name === name || operation.risk === name);
}

/** The command or class of this name. */
export function commandNameOf(name: string): CommandName | undefined {
  return operationOf(name)?.name ?? RISKS.find((risk) => risk === name) ?? (name === LOG_QUORUM || name === ADMIN_QUORUM ? name : undefined);
}

/**
 * Whether a person has to say yes: always where the command says so, and for whatever machines do where one voter decides
 * (ADR 0020).
 */
export function takesPerson(operation: Operation | undefined, voters: number): boolean {
  return operation?.person === true || (voters === 1 && operation?.runs === 'in-turn');
}

/** The command of this name. */
export function operationOf(name: string): Operation | undefined {
  return BY_NAME.get(name);
}
