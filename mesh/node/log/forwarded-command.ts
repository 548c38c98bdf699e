/**
 * Encodes forwarded commands and their responses as RMP. Only commands that change the log are accepted, and every field is validated because a member may send
 * anything.
 */
import { decodeRmp } from '#core/msgpack/decode.ts';
import { encodeRmp } from '#core/msgpack/encode.ts';
import { binField, intField, listOf, mapField, mapOf, strField } from '#core/msgpack/fields.ts';
import type { RmpInput, RmpMap, RmpValue } from '#core/msgpack/value.ts';
import { ADMISSION_LIMITS as LIMITS } from '#mesh/admission/limits.ts';
import type { ProposalKey } from '#mesh/consensus/log.ts';
import type { Command } from '#mesh/node/state/step.ts';

/** The commands that run on the leader or an admitting voter. */
const GOVERNED = ['invite', 'revoke-invitation', 'approve', 'deny', 'verify', 'submit', 'finalize-upgrade'] as const;

export type GovernedCommand = Extract<Command, { readonly kind: (typeof GOVERNED)[number] }>;

/** Whether a command must be forwarded to the voter that decides it. */
export function isGoverned(command: Command): command is GovernedCommand {
  return GOVERNED.some((kind) => kind === command.kind);
}

const BYTES_MAX = 4_096;
const TEXT_BYTES_MAX = 1_024;
const ROLES = ['member', 'voter', 'observer'] as const;

/** A command with its idempotency key. */
export interface Forwarded {
  readonly command: GovernedCommand;
  /** The requester's key, used for the first entry that the command proposes. */
  readonly key: ProposalKey;
  /** The Raft term in which the command must run. The command is refused in any other term. */
  readonly term: number;
}

/** Encodes a forwarded command as an RPC request body. */
export function encodeForwarded({ command, key, term }: Forwarded): Uint8Array {
  const fields = command.kind === 'invite' ? { kind: command.kind, options: { ...command.options } } : { ...command };
  return encodeRmp({ ...fields, incarnation: key.incarnation, number: key.request, term });
}

/** Decodes a member's request; undefined if it is invalid. */
export function readForwarded(body: Uint8Array, aid: Uint8Array): Forwarded | undefined {
  if (body.length > BYTES_MAX) return undefined;
  const decoded = decodeRmp(body);
  const fields = decoded.kind === 'ok' ? mapOf(decoded.value) : undefined;
  if (fields === undefined) return undefined;
  const command = read(fields);
  const incarnation = intField(fields, 'incarnation');
  const request = intField(fields, 'number');
  const term = intField(fields, 'term');
  return command === undefined || incarnation === undefined || request === undefined || term === undefined
    ? undefined
    : { command, key: { aid, incarnation, request }, term };
}

/** Encodes a command's result as an RPC response body. The value is what the command line prints as JSON. */
export function encodeAnswer(value: unknown): Uint8Array {
  return encodeRmp(inputOf(value));
}

/** Decodes a response body, with maps as plain objects. Returns undefined if the bytes are not a valid response. */
export function readAnswer(body: Uint8Array): { readonly value: unknown } | undefined {
  const decoded = decodeRmp(body);
  return decoded.kind === 'ok' ? { value: plainOf(decoded.value) } : undefined;
}

function read(fields: RmpMap): GovernedCommand | undefined {
  const text = (name: string): string | undefined => strField(fields, name, TEXT_BYTES_MAX);
  const kind = text('kind');
  switch (kind) {
    case 'invite':
      return readInvite(mapField(fields, 'options'));
    case 'revoke-invitation': {
      const tokenId = text('tokenId');
      return tokenId === undefined ? undefined : { kind, tokenId };
    }
    case 'approve': {
      const fingerprint = text('fingerprint');
      const replaces = text('replaces');
      if (fingerprint === undefined || (fields.has('replaces') && replaces === undefined)) return undefined;
      return { kind, fingerprint, ...(replaces === undefined ? {} : { replaces }) };
    }
    case 'deny': {
      const fingerprint = text('fingerprint');
      const reason = text('reason');
      return fingerprint === undefined || reason === undefined ? undefined : { kind, fingerprint, reason };
    }
    case 'finalize-upgrade':
      return { kind, dryRun: fields.get('dryRun') !== false };
    case 'verify': {
      const who = text('who');
      return who === undefined ? undefined : { kind, who };
    }
    case 'submit': {
      const entry = binField(fields, 'entry')?.slice();
      return entry === undefined ? undefined : { kind, entry };
    }
    default:
      return undefined;
  }
}

function readInvite(options: RmpMap | undefined): GovernedCommand | undefined {
  if (options === undefined) return undefined;
  const role = ROLES.find((known) => known === options.get('role'));
  const uses = intField(options, 'uses', 1, LIMITS.tokenUsesMax);
  const expiresInMs = intField(options, 'expiresInMs', LIMITS.invitationMsMin, LIMITS.invitationMsMax);
  const label = options.get('label') === null ? null : strField(options, 'label', TEXT_BYTES_MAX);
  if (role === undefined || uses === undefined || expiresInMs === undefined || label === undefined) return undefined;
  return {
    kind: 'invite',
    options: { role, uses, expiresInMs, label, ...(options.get('unattended') === true ? { unattended: true } : {}) },
  };
}

function inputOf(value: unknown): RmpInput {
  if (value === null || value === undefined) return null;
  if (typeof value === 'string' || typeof value === 'number' || typeof value === 'boolean') return value;
  if (Array.isArray(value)) return value.map(inputOf);
  return new Map(Object.entries(value).map(([key, item]) => [key, inputOf(item)]));
}

function plainOf(value: RmpValue): unknown {
  const map = mapOf(value);
  if (map !== undefined) return Object.fromEntries([...map].map(([key, item]) => [key, plainOf(item)]));
  return listOf(value)?.map(plainOf) ?? value;
}
