/** Signs a session token with the user's operator key. It never prompts. */
import { SESSION_MS, signSession } from '#agent/platform/authority/session.ts';
import { systemClock } from '#agent/platform/time/clock.ts';
import { isFault } from '#core/errors/fault.ts';
import { loadOperatorKey } from '#mesh/driver/operator-key.ts';
import { unlockQuietly } from '#mesh/driver/operator/signer.ts';
import type { Environment } from '#mesh/driver/operator/user-folder.ts';

export interface SignedSession {
  readonly token: Promise<string | undefined>;
  readonly renewAt: number;
}

export function newSession(env: Environment, nodeOf: () => Promise<string>): SignedSession {
  const now = systemClock.wall();
  return { token: sign(env, nodeOf, now + SESSION_MS), renewAt: now + SESSION_MS / 2 };
}

async function sign(env: Environment, nodeOf: () => Promise<string>, expiresAt: number): Promise<string | undefined> {
  try {
    const file = loadOperatorKey(env);
    const signer = file === null ? undefined : await unlockQuietly(file, env);
    return signer === undefined ? undefined : await signSession(signer, await nodeOf(), expiresAt);
  } catch (error) {
    // With an unusable key, the call goes out in the node's name.
    if (isFault(error)) return undefined;
    throw error;
  }
}
