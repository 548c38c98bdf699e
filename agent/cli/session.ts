/** The session tokens that a command sends with its calls. */
import type { SessionSource } from '#agent/api/client.ts';
import { systemClock } from '#agent/platform/time/clock.ts';
import { type Environment, hasOperatorKey } from '#mesh/driver/operator/user-folder.ts';
import type { SignedSession } from './sign-session.ts';

export function sessionSource(env: Environment): SessionSource {
  // The agent has started this command, or the command repeats itself with a permit.
  const given = env['ROBONET_SESSION'];
  if (given) return () => Promise.resolve(given);
  // A token is valid only on the node that it names.
  const sessions = new WeakMap<object, SignedSession>();
  return async (nodeOf) => {
    // Checked for each call, because `init` creates the key while its client is in use.
    if (!sessions.has(nodeOf) && !hasOperatorKey(env)) return undefined;
    const { newSession } = await import('./sign-session.ts');
    let current = sessions.get(nodeOf);
    if (current === undefined || systemClock.wall() > current.renewAt) current = newSession(env, nodeOf);
    sessions.set(nodeOf, current);
    return current.token;
  };
}
