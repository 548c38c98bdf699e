/** Keeps an app's values from `.env`, `env_file` and `secrets` in one secret, which only the nodes that can run the app can decrypt. */
import { scryptSync } from 'node:crypto';
import type { AgentClient } from '#agent/api/client.ts';
import { approved } from '#agent/lib/approvals/approval.ts';
import { seal } from '#agent/lib/secrets/envelope.ts';
import { SECRET_BYTES_MAX } from '#agent/lib/secrets/limits.ts';
import type { ServiceSpec } from '#agent/features/deploy/services/contract.ts';
import { Fault } from '#core/errors/fault.ts';
import type { VerbContext } from '#core/node/command-line/verb.ts';
import { formatBytes } from '#core/terminal/size.ts';
import type { NodeView } from '#mesh/node/state/views.ts';
import { errors } from '#agent/lib/compose/errors.ts';
import type { App } from '#agent/lib/compose/translation/app.ts';

/** Keeps the transaction small; the next deployment deletes more. */
const REPLACED_MAX = 2;

export interface PrivateValues {
  readonly secret: string;
  /** Null if the secret exists for all of the app's nodes. */
  readonly pending: { readonly nodes: readonly string[]; readonly store: () => Promise<void> } | null;
}

/**
 * The secret is named after its content, so changed values make a new version and a rollback finds the old ones.
 * Every member sees the name; scrypt makes it slow to test guesses against it. The secrets of `kept` stay, and the app's others are deleted.
 */
export async function planPrivateValues(
  client: AgentClient,
  app: App,
  hosts: readonly NodeView[],
  kept: readonly ServiceSpec[],
  context: VerbContext,
): Promise<PrivateValues> {
  const { signal } = context;
  const text = JSON.stringify(Object.fromEntries([...app.privateValues].sort(([a], [b]) => (a < b ? -1 : 1))));
  if (Buffer.byteLength(text) > SECRET_BYTES_MAX)
    throw new Fault(
      errors['RN-APP-001'],
      `the values from .env, env_file and secrets exceed ${formatBytes(SECRET_BYTES_MAX)}`,
      {
        next: 'Store the large ones with `robonet secret set`, and declare them with `external: true`.',
      },
    );
  const prefix = `app.${app.name}.`;
  const secret = prefix + scryptSync(text, prefix, 6, { N: 2 ** 15, p: 2, maxmem: 2 ** 26 }).toString('hex');
  const stored = await client.call('secrets.list', {}, { signal });
  // The key of a node that is offline is known only from another secret.
  const nodes = hosts
    .filter(({ name, liveness }) => liveness === 'up' || stored.some((other) => other.nodes.includes(name)))
    .map(({ name }) => name);
  const readers = stored.find(({ name }) => name === secret)?.nodes;
  if (readers !== undefined && nodes.every((node) => readers.includes(node))) return { secret, pending: null };

  const needed = [secret, ...kept.flatMap(({ secrets }) => Object.values(secrets))];
  const replaces = stored
    .map(({ name }) => name)
    .filter(
      (name) => name.startsWith(prefix) && /^[\da-f]{12}$/.test(name.slice(prefix.length)) && !needed.includes(name),
    );
  const store = async (): Promise<void> => {
    const keys = await client.call(
      'secrets.readers',
      { name: secret, nodes: [...new Set([...nodes, ...(readers ?? [])])], all: false },
      { signal },
    );
    const { request } = await client.call(
      'secrets.set',
      { name: secret, envelope: seal(secret, text, keys), replaces: replaces.slice(0, REPLACED_MAX) },
      { signal },
    );
    await approved(client, { request, value: null }, context);
  };
  return { secret, pending: { nodes, store } };
}
