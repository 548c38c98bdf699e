/** Masks an app's log for whoever is no admin. */
import * as z from 'zod';
import type { Touch } from '#agent/platform/contract/effects.ts';
import type { Principal } from '#agent/platform/contract/principal.ts';
import { ignoreFault } from '#core/errors/fault.ts';
import type { Parts } from '../cluster/parts.ts';
import { hasSupplied, knownVersions } from '../cluster/value-access.ts';
import { bundlesOf, PRIVATE_VALUES } from '../public/containers.ts';
import type { ServiceSpec } from '../public/spec.ts';
import { maskOf, partsOf, partsOfValues, withFields } from '../public/values.ts';
import { filesOf } from '../records/sealed-files.ts';

/** The largest file whose lines are masked. */
const FILE_BYTES_MAX = 64 * 1024;
/** The most strings from an app's files that are masked. Those of the smallest files come first. */
const FILE_PARTS_MAX = 5_000;
/** The most sets of files, of the latest versions, that are read. */
const VERSIONS_MAX = 6;

const PLAIN_LOG: Touch = { kind: 'admin', action: 'read a log unchanged', excludesAgents: true, excludesPermits: true };
const privateValues = z.record(z.string(), z.string());

/**
 * Whether the caller's role allows a log with its values. Only the node that takes the request knows that role: to
 * other nodes, a plugin or an API key is that node.
 */
export const mayAskForValues = ({ kind, role, isManager }: Principal): boolean =>
  kind !== 'agent' && isManager !== true && (role === 'admin' || role === 'local');

/** Returns lines of a service's log as the principal may read them. `withValues` is the result of `mayAskForValues`. */
export async function maskLog<Line extends { readonly text: string }>(
  parts: Parts,
  name: string,
  lines: readonly Line[],
  by: Principal,
  withValues: boolean,
): Promise<readonly Line[]> {
  if (lines.length === 0) return lines;
  const { policy, redactor } = parts.platform;
  const versions = knownVersions(parts, name).filter(({ containers }) => containers !== undefined);
  if (withValues && versions.length > 0 && policy.allows(by, PLAIN_LOG)) return lines;
  const unreadable = versions.filter((spec) => !withValues || !hasSupplied(parts, name, by, spec));
  const maskValues = maskOf([
    ...unreadable.flatMap((spec) => partsOfValues(spec, redactor)),
    ...(await privatePartsOf(parts, name, unreadable)),
    ...(await filePartsOf(parts, name, unreadable)),
  ]);
  // Secrets come first, because a secret with a masked part would no longer match.
  return lines.map((line) => ({ ...line, text: maskValues(redactor.mask(line.text)) }));
}

/** A secret that this node cannot read is skipped, because the app has not run here with it. */
async function privatePartsOf(
  { platform }: Parts,
  name: string,
  versions: readonly ServiceSpec[],
): Promise<readonly string[]> {
  const secrets = await platform.use('secrets');
  const found: string[] = [];
  for (const secret of new Set(versions.flatMap((spec) => spec.secrets[PRIVATE_VALUES] ?? []))) {
    const text = await secrets.read(secret, `service ${name}`, { allowStale: true, isUse: false }).catch(ignoreFault);
    if (text?.startsWith('{') === true) found.push(...Object.values(privateValues.parse(JSON.parse(text))));
  }
  return withFields(found.flatMap(partsOf));
}

/** Caches the parts of the files of an app's definition, because following a log asks for them every second. */
const fileParts = new WeakMap<ServiceSpec, readonly string[]>();

async function filePartsOf(
  { platform, records }: Parts,
  name: string,
  versions: readonly ServiceSpec[],
): Promise<readonly string[]> {
  const [latest] = versions;
  const sets = new Map(versions.map(bundlesOf).map((each) => [each.join(), each]));
  const digests = new Set([...sets.values()].slice(0, VERSIONS_MAX).flat());
  if (latest === undefined || digests.size === 0) return [];
  const cached = fileParts.get(latest);
  if (cached !== undefined) return cached;
  const read = (digest: string): ReturnType<typeof filesOf> => filesOf(platform, records, name, digest);
  // The mesh deletes the files of old versions. Without those of the latest, the log is refused.
  const bundles = await Array.fromAsync(digests, (digest) =>
    bundlesOf(latest).includes(digest) ? read(digest) : read(digest).catch(ignoreFault),
  );
  const smallestFirst = bundles
    .flatMap((files) => files ?? [])
    .map(({ content }) => Buffer.from(content ?? '', 'base64'))
    .filter(({ length }) => length <= FILE_BYTES_MAX)
    .sort((a, b) => a.length - b.length);
  const found = withFields(smallestFirst.flatMap((bytes) => partsOf(bytes.toString()))).slice(0, FILE_PARTS_MAX);
  fileParts.set(latest, found);
  return found;
}
