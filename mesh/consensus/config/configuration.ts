/**
 * The Raft configuration: voters, learners and quorum, replicated as a log entry. N is always the number of configured voters, whether or not they are
 * reachable.
 */
import { RmpReader } from '#core/msgpack/reader.ts';
import { RmpWriter } from '#core/msgpack/writer.ts';
import { CONFIG_LIMITS as LIMITS } from './limits.ts';

/** A Raft server's identity (AID) in text form. */
export type ServerId = string;

/** A server that receives the log and does not vote. */
export interface Learner {
  readonly id: ServerId;
  /** Whether the leader makes this learner a voter automatically once it has caught up (C-17). */
  readonly promote: boolean;
  /**
   * The server's incarnation when it became a learner, as known to the leader. State lost up to that incarnation no
   * longer disqualifies it from voting (C-22).
   */
  readonly incarnation: number;
}

export interface Configuration {
  readonly voters: readonly ServerId[];
  readonly learners: readonly Learner[];
  /** The votes needed to elect and commit; null for a majority. */
  readonly quorum: number | null;
  /** Voters that lead only if no other can, such as laptops. */
  readonly witnesses?: readonly ServerId[];
}

/** The smallest valid quorum: ⌊N/2⌋ + 1. */
export function majority(voters: number): number {
  return Math.floor(voters / 2) + 1;
}

/** The effective quorum: the setting, clamped between a majority and all voters. */
export function quorumOf({ quorum, voters }: Configuration): number {
  return Math.min(voters.length, Math.max(majority(voters.length), quorum ?? 0));
}

/** Why a quorum is invalid, with the valid range; undefined if it is valid (C-16). */
export function quorumFault(quorum: number | null, voters: number): string | undefined {
  const least = majority(voters);
  if (quorum === null || (Number.isInteger(quorum) && quorum >= least && quorum <= voters)) return undefined;
  const range = least === voters ? `it can only be ${voters}` : `it can be ${least} to ${voters}`;
  return `a quorum of ${quorum} is out of range: with ${voters} voter${voters === 1 ? '' : 's'} ${range}`;
}

/**
 * Returns why a configuration is invalid, or undefined if it is valid. Called when a configuration is proposed,
 * received and applied.
 */
export function configurationFault(config: Configuration): string | undefined {
  const { voters, learners } = config;
  if (voters.length < 1 || voters.length > LIMITS.votersMax)
    return `${voters.length} voters: it can be 1 to ${LIMITS.votersMax}`;
  if (learners.length > LIMITS.learnersMax) return `${learners.length} learners: it can be 0 to ${LIMITS.learnersMax}`;
  const all = new Set([...voters, ...learners.map(({ id }) => id)]);
  if (all.size !== voters.length + learners.length) return 'a server is named twice';
  const witnesses = config.witnesses ?? [];
  if (new Set(witnesses).size !== witnesses.length || witnesses.some((id) => !all.has(id)))
    return 'a witness is not a voter or learner, or is named twice';
  if (voters.every((id) => witnesses.includes(id))) return 'at least one voter must not be a witness';
  return undefined;
}

export function isVoter(config: Configuration, id: ServerId): boolean {
  return config.voters.includes(id);
}

/** Whether the server is a witness: a voter that leads only if no other voter can (C-42). */
export function isWitness(config: Configuration, id: ServerId): boolean {
  return config.witnesses?.includes(id) ?? false;
}

/** All voters and learners. */
export function serversOf(config: Configuration): readonly ServerId[] {
  return [...config.voters, ...config.learners.map(({ id }) => id)];
}

/** Encodes a Raft configuration as the body of a log entry. */
export function encodeConfiguration(config: Configuration): Uint8Array {
  const writer = new RmpWriter(256);
  const witnesses = config.witnesses ?? [];
  // Without a witness, the encoding is the same as in earlier versions.
  writer.arrayHead(witnesses.length === 0 ? 4 : 5);
  writer.int(VERSION);
  writer.arrayHead(config.voters.length);
  for (const id of config.voters) writer.str(id);
  writer.arrayHead(config.learners.length);
  for (const { id, promote, incarnation } of config.learners) {
    writer.arrayHead(3);
    writer.str(id);
    writer.int(promote ? 1 : 0);
    writer.int(incarnation);
  }
  writer.int(config.quorum ?? 0);
  if (witnesses.length > 0) writer.arrayHead(witnesses.length);
  for (const id of witnesses) writer.str(id);
  return writer.copy();
}

/** Decodes the body of a configuration entry. Returns undefined if it is malformed or invalid. */
export function decodeConfiguration(body: Uint8Array): Configuration | undefined {
  const reader = new RmpReader(body);
  const fields = reader.arrayHead();
  if ((fields !== 4 && fields !== 5) || reader.uint(VERSION) !== VERSION) return undefined;
  const voters: ServerId[] = [];
  const learners: Learner[] = [];
  const voterCount = reader.arrayHead();
  if (voterCount === undefined || voterCount > LIMITS.votersMax) return undefined;
  for (let index = 0; index < voterCount; index += 1) {
    const id = reader.str(LIMITS.idBytesMax);
    if (id === undefined) return undefined;
    voters.push(id);
  }
  const learnerCount = reader.arrayHead();
  if (learnerCount === undefined || learnerCount > LIMITS.learnersMax) return undefined;
  for (let index = 0; index < learnerCount; index += 1) {
    if (reader.arrayHead() !== 3) return undefined;
    const id = reader.str(LIMITS.idBytesMax);
    const promote = reader.uint(1);
    const incarnation = reader.uint();
    if (id === undefined || promote === undefined || incarnation === undefined) return undefined;
    learners.push({ id, promote: promote === 1, incarnation });
  }
  const quorum = reader.uint(LIMITS.votersMax);
  const witnesses = fields === 5 ? readWitnesses(reader) : undefined;
  if (quorum === undefined || (fields === 5 && witnesses === undefined) || !reader.atEnd) return undefined;
  const config = {
    voters,
    learners,
    quorum: quorum === 0 ? null : quorum,
    ...(witnesses === undefined ? {} : { witnesses }),
  };
  return configurationFault(config) === undefined ? config : undefined;
}

function readWitnesses(reader: RmpReader): readonly ServerId[] | undefined {
  const count = reader.arrayHead();
  if (count === undefined || count < 1 || count > LIMITS.votersMax) return undefined;
  const witnesses = Array.from({ length: count }, () => reader.str(LIMITS.idBytesMax));
  return witnesses.every((id) => id !== undefined) ? witnesses : undefined;
}

const VERSION = 1;
