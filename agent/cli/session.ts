/** Signs the session tokens that a command sends with its calls. It never prompts. */
import type { SessionSource } from '#agent/api/client.ts';
import { SESSION_MS, signSession } from '#agent/platform/session.ts';
import { isFault } from '#core/errors/fault.ts';
import { loadOperatorKey } from '#mesh/driver/operator-key.ts';
import { unlockQuietly } from '#mesh/driver/operator/signer.ts';
import type { Environment } from '#mesh/driver/operator/user-folder.ts';

export function sessionSource(env: Environment): SessionSource {
  // The agent has started this command.
  const given = env['ROBONET_SESSION'];
  if (given) return () => Promise.resolve(given);
  let current: { readonly token: Promise<string | undefined>; readonly renewAt: number } | undefined;
  return (nodeOf) => {
    const now = Date.now();
    if (current === undefined || now > current.renewAt) current = { token: sign(env, nodeOf, now + SESSION_MS), renewAt: now + SESSION_MS / 2 };
    return current.token;
  };
}

async function sign(env: Environment, nodeOf: () => Promise<string>, expiresAt: number): Promise<string | undefined> {
  try {
    const file = loadOperatorKey(env);
    const signer = file === null ? undefined : await unlockQuietly(file, env);
    return signer === undefined ? undefined : await signSession(signer, await nodeOf(), expiresAt);
  } catch (error) {
    // An unusable key or an older agent: the call goes out in the node's name.
    if (isFault(error)) return undefined;
    throw error;
  }
}
