/** Write rules and quotas by key prefix. Every matching rule applies, so a longer prefix can only restrict further. */
import { STORE_LIMITS as LIMITS } from './limits.ts';
import { type Author, type Entry, type Rule, STORE_ERRORS, type StoreError, type Writers } from './types.ts';
import { keyBytes } from './validate.ts';

/**
 * The second key segments that have a fixed write rule, as in `config/approved/…`, so that a feature's keys are
 * protected from its first write.
 */
const BUILT_IN: readonly (readonly [string, Writers])[] = [
  ['approved/', 'approved'],
  ['voters/', 'voters'],
  ['trusted/', 'trusted'],
  ['nodes/', 'owner'],
];

const WRITER_NAMES: Readonly<Record<Writers, string>> = {
  members: 'members',
  trusted: 'members that may start work on other nodes',
  voters: 'voters',
  owner: 'the node named in the key',
  approved: 'an approved high-risk command',
};

/** Bytes that an entry counts against quotas. */
export function chargeOf(entry: Pick<Entry, 'key' | 'value'> | undefined): number {
  return entry === undefined ? 0 : keyBytes(entry.key) + entry.value.length + LIMITS.keyOverheadBytes;
}

/** Why the author may not write a key; undefined if it may. */
export function checkWriter(rules: readonly Rule[], key: string, author: Author): StoreError | undefined {
  if (author.approved) return undefined;
  const second = key.indexOf('/') + 1;
  let error: StoreError | undefined;
  for (const [segment, writers] of BUILT_IN)
    if (key.startsWith(segment, second)) error ??= checkRule(key.slice(0, second) + segment, writers, key, author);
  for (const { prefix, writers } of rules)
    if (key.startsWith(prefix)) error ??= checkRule(prefix, writers, key, author);
  return error;
}

function checkRule(
  prefix: string,
  writers: Writers,
  key: string,
  { id, trusted, voter }: Author,
): StoreError | undefined {
  const allowed = {
    members: true,
    trusted,
    voters: voter,
    owner: `${key}/`.startsWith(`${id}/`, prefix.length),
    approved: false,
  }[writers];
  return allowed
    ? undefined
    : { code: STORE_ERRORS.forbidden, text: `only ${WRITER_NAMES[writers]} can write keys under "${prefix}"` };
}

/** Returns the first segment of a key, such as `kv/`, or '' if the key has no slash. */
export function namespaceOf(key: string): string {
  return key.slice(0, key.indexOf('/') + 1);
}

/** The prefixes whose quotas a key counts against: the whole store, its first segment, and matching rules. */
export function quotaPrefixes(rules: readonly Rule[], key: string): readonly string[] {
  const namespace = namespaceOf(key);
  const prefixes = namespace === '' ? [''] : ['', namespace];
  for (const { prefix, quotaBytes } of rules)
    if (quotaBytes !== null && prefix !== namespace && key.startsWith(prefix)) prefixes.push(prefix);
  return prefixes;
}

export function quotaOf(rules: readonly Rule[], prefix: string): number {
  return prefix === ''
    ? LIMITS.totalBytesMax
    : (rules.find((rule) => rule.prefix === prefix)?.quotaBytes ?? LIMITS.namespaceBytesMax);
}

/** Returns the rules with the rule for one prefix added, replaced or removed. */
export function withRule(rules: readonly Rule[], { prefix, writers, quotaBytes }: Rule): readonly Rule[] {
  const others = rules.filter((rule) => rule.prefix !== prefix);
  return writers === 'members' && quotaBytes === null ? others : [...others, { prefix, writers, quotaBytes }];
}
