/** The client's side of an operator's connection. The operator's key is shown only to a member whose identity was accepted. */
import { randomBytes } from 'node:crypto';
import * as z from 'zod';
import { bytesEqual, concat, textOf } from '#core/bytes/bytes.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault } from '#core/errors/fault.ts';
import { createNodeCrypto } from '#core/node/crypto.ts';
import { createHandshake } from '#mesh/channel/handshake.ts';
import { NOISE_MESSAGE_BYTES_MAX } from '#mesh/channel/limits.ts';
import { type Established, verifyEstablishment } from '#mesh/hcth/establishment.ts';
import { aidText, fingerprintOf } from '#mesh/hcth/identity-text.ts';
import { unpackObject } from '#mesh/hcth/packed-object.ts';
import { createTcpTransport } from '#mesh/transport/tcp.ts';
import type { Address, Connection } from '#mesh/transport/transport.ts';
import { OperatorChannel } from './channel.ts';
import { knownMember } from './contexts.ts';
import { OPERATOR_LIMITS as LIMITS } from './limits.ts';
import { loginMessage, PREFACE } from './protocol.ts';
import type { Signer } from './signer.ts';

const welcome = z.object({
  mesh: z.object({ id: z.string(), name: z.string() }),
  operator: z.object({ name: z.string(), role: z.string() }),
  members: z.array(knownMember),
});
const reply = z.union([welcome, z.object({ refused: z.string() })]);

export interface Login extends z.infer<typeof welcome> {
  readonly channel: OperatorChannel;
  readonly address: Address;
  /** The member's identity. */
  readonly aid: string;
}

export interface LoginOptions {
  readonly signer: Signer;
  readonly accepts: (member: Established) => boolean;
  readonly signal: AbortSignal;
}

/**
 * Thrown when a member closes the connection before the login completes, as a busy member does.
 */
export class ClosedEarly extends Error {
  constructor() {
    super('it closed the connection (it may be busy)');
  }
}

/**
 * Connects to a member and logs in with an operator key. Throws a Fault if either side's key is refused, and a plain
 * Error if the member is unavailable.
 */
export async function login(address: Address, options: LoginOptions): Promise<Login> {
  const deadline = AbortSignal.timeout(LIMITS.connectMsMax);
  const signal = AbortSignal.any([options.signal, deadline]);
  signal.throwIfAborted();
  const connection = await dial(address, signal);
  const channel = new OperatorChannel(connection);
  const abort = (): void => void channel.destroy();
  signal.addEventListener('abort', abort);
  try {
    connection.listen(channel.events);
    connection.write(PREFACE);
    const aid = await authenticate(channel, options);
    const answer = parse(reply, await next(channel));
    if ('refused' in answer) {
      if (answer.refused === 'unknown-key')
        throw new Fault(ERROR_CODE.operatorNotPermitted, 'your key is not an operator of this mesh, or was revoked');
      throw new Error(
        answer.refused === 'busy' ? 'you have too many connections to it' : 'it is not an active member of a mesh',
      );
    }
    channel.startStream(LIMITS.memberSilenceMsMax);
    return { ...answer, channel, address, aid };
  } catch (error) {
    channel.destroy();
    throw deadline.aborted ? new Error('no answer') : error;
  } finally {
    signal.removeEventListener('abort', abort);
  }
}

/** What answers at an address: a node that has proved its identity, another program, or nothing. */
export type Identification =
  | { readonly kind: 'node'; readonly aid: string }
  | { readonly kind: 'other-service' | 'refused' | 'silent' };

/** Finds out which node answers at an address. It stops before the login, so it needs no key. */
export async function identify(address: Address, signal: AbortSignal): Promise<Identification> {
  let connection: Connection;
  try {
    connection = await dial(address, signal);
  } catch (error) {
    const isRefused = error instanceof Error && error.message === 'ECONNREFUSED';
    return { kind: isRefused ? 'refused' : 'silent' };
  }
  const channel = new OperatorChannel(connection);
  const abort = (): void => void channel.destroy();
  signal.addEventListener('abort', abort);
  try {
    connection.listen(channel.events);
    connection.write(PREFACE);
    const { established } = await verifyMember(channel);
    return { kind: 'node', aid: aidText(established.aid) };
  } catch {
    return { kind: 'other-service' };
  } finally {
    signal.removeEventListener('abort', abort);
    channel.destroy();
  }
}

/** Runs the first two messages of the handshake, in which the member proves its identity. */
async function verifyMember(
  channel: OperatorChannel,
): Promise<{ readonly established: Established; readonly handshake: ReturnType<typeof createHandshake> }> {
  const crypto = createNodeCrypto();
  const staticKey = crypto.dhKey(randomBytes(32));
  const ephemeral = crypto.dhKey(randomBytes(32));
  const handshake = createHandshake(crypto, {
    pattern: 'XX',
    initiator: true,
    prologue: PREFACE,
    staticKey,
    ephemeral,
  });
  channel.send(handshake.write());
  const second = handshake.read(await next(channel));
  if (second.kind !== 'ok') throw new Error(second.why);
  const events = parse(z.array(z.base64url()), second.payload).flatMap(
    (text) => unpackObject(new Uint8Array(Buffer.from(text, 'base64url')), NOISE_MESSAGE_BYTES_MAX) ?? [],
  );
  const verdict = verifyEstablishment(crypto, events);
  if (
    verdict.kind !== 'valid' ||
    !bytesEqual(verdict.established.staticKey, handshake.remoteStatic ?? new Uint8Array(0))
  )
    throw new Error('it did not prove its identity');
  return { established: verdict.established, handshake };
}

async function authenticate(channel: OperatorChannel, { signer, accepts }: LoginOptions): Promise<string> {
  const { established, handshake } = await verifyMember(channel);
  if (!accepts(established))
    throw new Fault(
      ERROR_CODE.nodeNotKnownMember,
      `the node has the unexpected fingerprint ${fingerprintOf(established.aid)}`,
    );
  channel.send(handshake.write());
  channel.useKeys(handshake.split());
  channel.send(concat(signer.publicKey, await signer.sign(loginMessage(handshake.hash))));
  return aidText(established.aid);
}

async function next(channel: OperatorChannel): Promise<Uint8Array> {
  const message = await channel.receive();
  if (message === undefined) throw new ClosedEarly();
  return message;
}

function parse<Value>(schema: z.ZodType<Value>, bytes: Uint8Array): Value {
  try {
    return schema.parse(JSON.parse(textOf(bytes) ?? ''));
  } catch (error) {
    throw new Error('its reply is malformed', { cause: error });
  }
}

function dial(address: Address, signal: AbortSignal): Promise<Connection> {
  return new Promise((resolve, reject) => {
    const dialling = createTcpTransport().dial(address, {
      connected: resolve,
      failed: (why) => reject(why === 'ECONNRESET' ? new ClosedEarly() : new Error(why)),
    });
    signal.addEventListener('abort', () => {
      dialling.cancel();
      reject(new Error('no answer'));
    });
  });
}
