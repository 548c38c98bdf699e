/** Copies an operation's private data to voters before it starts, so that one of them can continue it. */
import * as z from 'zod';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault, ignoreFault } from '#core/errors/fault.ts';
import type { NodeView } from '#mesh/node/state/views.ts';
import { validate } from '../codec/validate.ts';
import type { Platform } from '../feature.ts';
import type { RunnerParts } from './attempt.ts';
import { errors } from './errors.ts';
import { OPERATION_LIMITS as LIMITS } from './limits.ts';
import { keepPrivate } from './private-data.ts';
import { intentOf } from './records.ts';
import { digestOf } from './signature.ts';
import { request, signature } from './view.ts';

const copySchema = request.extend({ signature, privateData: z.unknown() });
type Copy = z.output<typeof copySchema>;

/**
 * Returns the other online voters that may hold an operation's private data: those that could also be readers of a
 * secret.
 */
export function possibleStandbys({ members, node }: Platform): string[] {
  const isStrict = node.policy().rights === 'strict';
  const mayReadSecrets = ({ access }: NodeView): boolean =>
    access?.rights.work === true && (access.rights.receivesSecrets || !isStrict);
  return members
    .online()
    .filter((member) => !member.self && member.voter && mayReadSecrets(member))
    .map(({ aid }) => aid);
}

/**
 * Sends an operation's private data to the nodes, and returns whether at least one stored it. A node with a full
 * disk does not.
 */
export async function copyToStandbys({ streams }: Platform, nodes: readonly string[], copy: Copy): Promise<boolean> {
  if (nodes.length === 0) return false;
  const bytes = Buffer.from(JSON.stringify(copy));
  if (bytes.length > LIMITS.standbyBytesMax) return false;
  const options = { upload: [bytes], idleTimeoutMs: LIMITS.standbyMs };
  const copies = nodes
    .slice(0, LIMITS.standbysMax)
    .map((node) => Array.fromAsync(streams.open(node, 'operations.stand-by', {}, options)).catch(ignoreFault));
  return (await Promise.all(copies)).some((answers) => answers?.includes(true));
}

export function requireSignedData(privateData: unknown, digest: string | undefined): void {
  if (digestOf(privateData) !== digest)
    throw new Fault(errors.operationNotAuthorized, 'its private data is not what was signed');
}

/** Receives, verifies and stores the private data that `copyToStandbys` sends. */
export async function standBy(
  { platform, records, mandates }: RunnerParts,
  upload: AsyncIterable<Uint8Array>,
): Promise<void> {
  const copy = await readCopy(upload);
  const { id } = copy.signature;
  const intent = { ...intentOf(copy), signature: copy.signature };
  await records.sync();
  const by = { ...mandates.signerOf(intent, records.ticket(id)), proof: undefined };
  const { kind } = (await mandates.declared(copy.kind)).steps;
  requireSignedData(copy.privateData, kind.privateDigest?.(validate(kind.input, copy.input)));
  if (records.ownIds().includes(id)) return;
  const own = { intent, by, index: platform.node.credentials.commitIndex() };
  // The record comes first, because the file is deleted with it.
  records.keep(id, own);
  await keepPrivate(platform, id, copy.privateData);
  records.keep(id, { ...own, hasPrivateData: true });
}

async function readCopy(upload: AsyncIterable<Uint8Array>): Promise<Copy> {
  const pieces: Uint8Array[] = [];
  let length = 0;
  for await (const piece of upload) {
    length += piece.length;
    if (length > LIMITS.standbyBytesMax)
      throw new Fault(ERROR_CODE.invalidRequest, `a standby takes at most ${LIMITS.standbyBytesMax} bytes`);
    pieces.push(piece);
  }
  try {
    return validate(copySchema, JSON.parse(Buffer.concat(pieces).toString()));
  } catch (error) {
    throw error instanceof SyntaxError ? new Fault(ERROR_CODE.invalidRequest, 'the upload is not JSON') : error;
  }
}
