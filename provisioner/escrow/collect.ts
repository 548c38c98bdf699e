/**
 * Moves a node's next key into escrow. The key is stored here before the node deletes it, so an interruption always
 * leaves at least one copy.
 */
import * as z from 'zod';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault } from '#core/errors/fault.ts';
import { agentCommand } from '#provisioner/target/paths.ts';
import { readReply } from '#provisioner/sponsor/agent-replies.ts';
import type { Session } from '#provisioner/ssh/session.ts';
import { type EscrowStore, escrowPlace } from './escrow-store.ts';

const agentTimeoutMs = 30_000;

export interface Collected {
  readonly path: string;
  readonly name: string;
  readonly fingerprint: string;
  /** The number of the key rotation that will use this next key. */
  readonly rotation: number;
}

const documentSchema = z.looseObject({ type: z.literal('robonet-identity'), aid: z.string() });

/**
 * Fetches the host's next key, stores it in escrow, and has the host delete its copy. `root` must be allowed to use the
 * agent's socket.
 */
export async function collectNextKey(
  root: Session,
  store: EscrowStore,
  host: string,
  options: {
    readonly signal?: AbortSignal;
    readonly fingerprint?: string | undefined;
    readonly destination?: string | undefined;
  } = {},
): Promise<Collected> {
  const { signal } = options;
  const reply = readReply(
    await root.run({
      argv: [agentCommand, 'identity', 'export-next', '-', '--json'],
      timeoutMs: agentTimeoutMs,
      signal,
    }),
    documentSchema,
  );
  if (reply.kind === 'refused')
    throw new Fault(
      ERROR_CODE.escrowFailed,
      `${host} did not return its next key: ${reply.message}`,
      reply.next === null ? {} : { next: reply.next },
    );
  const { document, digest } = store.judge(reply.value);
  if (options.fingerprint !== undefined && document.fingerprint !== options.fingerprint)
    throw new Fault(
      ERROR_CODE.escrowFailed,
      `${host} returned the next key of ${document.fingerprint}, but its fingerprint is ${options.fingerprint}`,
    );
  const path = store.keep(document, host, Date.now(), options.destination);
  const argv = [agentCommand, 'identity', 'forget-next', digest, '--escrowed', '--place', escrowPlace(), '--json'];
  const told = readReply(
    await root.run({ argv, timeoutMs: agentTimeoutMs, signal }),
    z.looseObject({ type: z.literal('next-key') }),
  );
  if (told.kind === 'refused')
    throw new Fault(
      ERROR_CODE.escrowFailed,
      `the next key of ${host} is in ${path}, but the host has not deleted its copy: ${told.message}`,
      {
        effect: 'The key is in escrow, and still on the host as well.',
        next: 'Run `provision escrow pull` for this host again.',
      },
    );
  return { path, name: document.name, fingerprint: document.fingerprint, rotation: document.rotation + 1 };
}
