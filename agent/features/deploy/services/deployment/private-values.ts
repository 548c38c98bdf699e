/** Keeps an app's values from `.env`, `env_file` and `secrets` in one secret, which only its nodes can decrypt. */
import { createHmac } from 'node:crypto';
import { APP_LIMITS as LIMITS } from '#agent/lib/compose/limits.ts';
import { seal } from '#agent/lib/secrets/envelope.ts';
import type { Reader } from '#agent/lib/secrets/schemas.ts';
import { PRIVATE_VALUES } from '../public/containers.ts';
import type { NodeView } from '#mesh/node/state/views.ts';
import { keepsValues } from './changed-values.ts';
import type { Draft } from './draft.ts';
import { slowHash } from './slow-hash.ts';

/**
 * The most unused secrets that one deployment deletes, to keep its transaction small. The next deployment deletes more.
 */
const REPLACED_MAX = 2;
/** The scope of the log's keys from which the names of secrets are derived. No node lends it. */
const NAMING_SCOPE = 'secret-names';

/**
 * Returns the names of the nodes whose encryption keys are available. An offline node's key is available only if that
 * node reads another secret.
 */
export async function possibleReaders({ acting }: Draft, hosts: readonly NodeView[]): Promise<readonly string[]> {
  const stored = await acting.api.call('secrets.list', {});
  return hosts
    .filter(({ name, liveness }) => liveness === 'up' || stored.some(({ nodes }) => nodes.includes(name)))
    .map(({ name }) => name);
}

export function keysOf({ acting, name, signal }: Draft, nodes: readonly string[]): Promise<readonly Reader[]> {
  return acting.api.call('secrets.readers', { name: `app.${name}`, nodes }, { signal });
}

/**
 * Returns the name of the secret for these values: that of the app's present secret if the values are the same, and
 * otherwise a hash of them. Viewers see the name, so the hash has a key that only nodes hold, and no guess can be tested
 * against it. New values make a new version, and a rollback finds the old values.
 */
async function nameOfSecret(draft: Draft, text: string, prefix: string): Promise<string> {
  const present = draft.current?.secrets[PRIVATE_VALUES];
  const digest = await slowHash(text, prefix);
  const keyed = draft.acting.node.keys
    .of(NAMING_SCOPE)
    .map((key) => prefix + createHmac('sha256', key).update(digest).digest('hex').slice(0, digest.length));
  // A mesh has no key until its log is encrypted.
  const unkeyed = prefix + digest;
  const name = keyed[0] ?? unkeyed;
  if (present === undefined) return name;
  // An app that was restored from a backup has a name from the key of another mesh.
  const isUnchanged = [...keyed, unkeyed].includes(present) || (await keepsValues(draft));
  return isUnchanged ? present : name;
}

/** Plans the secret that holds an app's private values, and returns its name. */
export async function planPrivateValues(draft: Draft, text: string, hosts: readonly NodeView[]): Promise<string> {
  const { name, current, acting, effects } = draft;
  const prefix = `app.${name}.`;
  const secret = await nameOfSecret(draft, text, prefix);
  const note = (what: string): void =>
    void effects.push({ kind: 'private-values', level: 'change', subject: secret, text: `private values: ${what}` });
  if (secret !== current?.secrets[PRIVATE_VALUES]) note(current === undefined ? 'new' : 'changed');

  const stored = await acting.api.call('secrets.list', {});
  const nodes = await possibleReaders(draft, hosts);
  const readers = stored.find((each) => each.name === secret)?.nodes;
  if (readers !== undefined && nodes.every((node) => readers.includes(node))) return secret;

  const keys = await keysOf(draft, [...new Set([...nodes, ...(readers ?? [])])]);
  const isOwn = (other: string): boolean =>
    other.startsWith(prefix) && /^[\da-f]{12}$/.test(other.slice(prefix.length));
  note(`encrypt for ${nodes.join(', ')}`);
  if (keys.length === 1 && acting.members.list().length > 1) {
    const risk = `Only ${nodes.join()} can read the private values of ${name}. If its card dies, you need a backup and its recovery key, or must enter them again. To avoid that, confirm another node.`;
    effects.push({ kind: 'source', level: 'notice', subject: name, text: risk });
  }
  const needed = [secret, ...secretsInUse(draft)];
  // A newer secret may belong to another deployment that has not committed yet.
  const changedAt = draft.parts.records.historyOf(name).at(-1)?.at ?? 0;
  const replaces = stored
    .filter((other) => isOwn(other.name) && !needed.includes(other.name) && other.setAt < changedAt)
    .map((other) => other.name)
    .slice(0, REPLACED_MAX);
  draft.newSecret = { name: secret, envelope: seal(secret, text, keys), replaces };
  return secret;
}

function secretsInUse({ parts: { records }, name }: Draft): readonly string[] {
  const entry = records.definitions.local.get(name);
  const specs = [
    entry?.value.spec,
    entry && records.rollbackOf(entry),
    ...Object.values(records.placementOf(name).versions),
    ...records
      .historyOf(name)
      .slice(-LIMITS.secretVersionsMax)
      .map(({ spec }) => spec),
  ];
  return specs.flatMap((spec) => Object.values(spec?.secrets ?? {}));
}
