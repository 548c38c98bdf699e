/**
 * Decides which values of the replicated store a remote device can read (docs/internals/protocols/encryption.md). A key
 * that no rule names is encrypted for the main site alone, so a new feature reveals nothing until it adds a rule. Pure.
 */
import { isRecord } from '#core/bytes/json.ts';
import type { Audience } from '#mesh/driver/store/value-cipher.ts';
import { pack, unpack } from '../codec/payload.ts';

type Fields = Readonly<Record<string, unknown>>;

interface Rule {
  /** Matches full keys. Its first group, if it has one, is passed to `scope`. */
  readonly keys: RegExp;
  readonly scope: (name: string) => string;
  /** Returns what every remote device reads instead of the value. It must match the value's schema. */
  readonly excerpt?: (value: Fields) => Fields;
  /** Whether a remote device may borrow the key of the value's scope, to keep in memory. A deleted value is undefined. */
  readonly isLentTo?: (device: string, value: Fields | undefined) => boolean;
  /** The label with which an admin lends the key to a device. Its value is `yes`. */
  readonly grant?: string;
}

const MAIN_SITE = '';
const APP_SCOPES = 'app/';

export const appScope = (name: string): string => APP_SCOPES + name;

export function appOfScope(scope: string): string | undefined {
  return scope.startsWith(APP_SCOPES) ? scope.slice(APP_SCOPES.length) : undefined;
}

/** The keys whose values every node reads. Each entry says why a remote device needs them. */
const SHARED: readonly RegExp[] = [
  // What a node reports about itself, and who leads an election.
  /^[^/]+\/(?:nodes|trusted\/leader)\//,
  // Transactions that await approval. Their values are encrypted one by one.
  /^store\//,
  // Who is a member, an operator's device or expected to be away, and what Sentinel enforces.
  /^(?:members|status|sentinel|ui\/(?:approved|trusted))\//,
  // These values are encrypted for their readers already.
  /^secrets\//,
  // Every node installs the mesh's updates and plugins, and applies its settings.
  /^(?:update|plugins|config\/approved\/baseline)\//,
  /^autoupdate\/(?!trusted\/apps\/)/,
  // The names, digests and holders of images, volumes and keys.
  /^(?:images|volumes|objects)\//,
  // The digests of approved versions, and other marks of apps and nodes.
  /^services\/approved\/(?!_updaters\/)/,
  /^services\/trusted\/(?:active-approvals|protected|first-labels|disk-stops)\//,
  // The values that the owner has chosen to share.
  /^kv\/data\/remote\//,
];

const listOf = (value: unknown): readonly unknown[] => (Array.isArray(value) ? value : []);
const fieldsOf = (value: unknown): Fields => (isRecord(value) ? value : {});

function without(value: unknown, ...names: readonly string[]): Fields {
  return Object.fromEntries(Object.entries(fieldsOf(value)).filter(([name]) => !names.includes(name)));
}

const RULES: readonly Rule[] = [
  {
    keys: /^services\/(?:trusted\/(?:definitions|placements|histories|deployments|sealings)|approved\/_updaters)\/([^/]{1,100})/,
    scope: appScope,
  },
  // A device evaluates the thresholds on its own metrics.
  {
    keys: /^alerts\/trusted\/settings\//,
    scope: () => MAIN_SITE,
    excerpt: ({ rules, disabled, repeatMs }) => ({
      rules: listOf(rules).map((rule) => without(rule, 'summary')),
      disabled,
      repeatMs,
      receivers: [],
      source: '',
    }),
  },
  // A device reports for as long as an alert about it fires.
  {
    keys: /^alerts\/trusted\/alerts\//,
    scope: () => MAIN_SITE,
    excerpt: (alert) => ({
      ...without(alert, 'plain', 'queuedPlain'),
      summary: `the alert ${String(alert['rule'])}, whose text only the main site can read`,
      nodes: listOf(alert['nodes']).map((node) => without(node, 'subjects')),
      pending: {},
    }),
  },
  // A device applies the settings. It borrows the key only to run the check of a rollout that includes it.
  {
    keys: /^config\/approved\/changes\/(\d{1,20})$/,
    scope: (version) => `config/${version}`,
    excerpt: ({ rollout, ...change }) => ({
      ...change,
      reason: '',
      ...(isRecord(rollout) && { rollout: rollout['check'] === undefined ? rollout : { ...rollout, check: '' } }),
    }),
    isLentTo: (device, change) => listOf(fieldsOf(change?.['rollout'])['stages']).flat().includes(device),
  },
  // A device checks the signature of an operation that calls it. An intent exists only until its operation ends.
  {
    keys: /^operations\/trusted\/intents\/([^/]{1,100})$/,
    scope: (id) => `operation/${id}`,
    isLentTo: (_, intent) => intent !== undefined,
  },
  { keys: /^operations\/trusted\/progress\/([^/]{1,100})$/, scope: (id) => `operation/${id}` },
  { keys: /^backups\//, scope: () => 'backups', grant: 'read-backups' },
  { keys: /^kv\/data\//, scope: () => 'kv', grant: 'read-kv' },
];

function ruleOf(key: string): { readonly rule: Rule; readonly scope: string } | undefined {
  const rule = RULES.find(({ keys }) => keys.test(key));
  return rule && { rule, scope: rule.scope(rule.keys.exec(key)?.[1] ?? '') };
}

/** Returns who may read the value of a key, or undefined if every node may. */
export function audienceOf(key: string): Audience | undefined {
  if (SHARED.some((keys) => keys.test(key))) return undefined;
  const { rule, scope = MAIN_SITE } = ruleOf(key) ?? {};
  const excerpt = rule?.excerpt;
  return excerpt === undefined ? { scope } : { scope, excerptOf: (value) => pack(excerpt(fieldsIn(value))) };
}

/**
 * Returns the scope whose key a remote device may borrow to read this value, or undefined if it may not read it.
 * `labels` has only those that an admin has given the device.
 */
export function lentScopeOf(
  key: string,
  value: Uint8Array | undefined,
  device: string,
  labels: ReadonlyMap<string, unknown>,
): string | undefined {
  const { rule, scope } = ruleOf(key) ?? {};
  const isGranted = rule?.grant !== undefined && labels.get(rule.grant) === 'yes';
  return isGranted || rule?.isLentTo?.(device, value && fieldsIn(value)) === true ? scope : undefined;
}

/** Any member can store bytes that are no MessagePack. They have no fields. */
function fieldsIn(value: Uint8Array): Fields {
  try {
    return fieldsOf(unpack(value.subarray()));
  } catch {
    return {};
  }
}
