/** Decides whether a package may run, before any of its code does. */
import { compareVersions } from 'compare-versions';
import { type Advice, inTerminal } from '#core/errors/advice.ts';
import { Fault } from '#core/errors/fault.ts';
import type { Author, Grant, Release } from '../model/schemas.ts';
import { errors } from '../model/errors.ts';
import { listPermissions } from '../model/manifest.ts';
import type { Package } from './package.ts';
import { alteredFiles, isAuthentic, parseSignature, SIGNATURE_FILE } from './signature.ts';

const SIGN_AGAIN = 'If it is yours, run `robonet plugin sign FOLDER`. Otherwise get a new copy from its author.';

function refusal(check: string, text: string, next: Advice | string): Fault {
  return new Fault(errors.pluginRefused, `${check} check failed: ${text}`, { next });
}

/**
 * Checks a package's tier, signature and author, and returns its release; throws if the package may not run. `now` is
 * null for an installed plugin, because a signature's expiry prevents installing, not restarting.
 */
export function admit({ files, digest, manifest }: Package, authors: readonly Author[], now: number | null): Release {
  const { name, version, tier } = manifest;
  const subject = `${name} ${version}`;
  if (tier === 0)
    throw refusal(
      'tier',
      `${subject} claims tier 0, but is not among the built-in features of this release`,
      'Use tier 1, 2 or 3.',
    );
  if (tier === 4)
    throw refusal(
      'tier',
      `${subject} claims tier 4, which is for single scripts`,
      inTerminal('Use tier 3, or `robonet plugin script`.'),
    );
  const bytes = files.get(SIGNATURE_FILE);
  if (bytes === undefined) {
    if (tier === 3) return { digest, manifest, signer: null };
    throw refusal('signature', `${subject} is unsigned, and tier ${String(tier)} needs a signature`, SIGN_AGAIN);
  }
  const signature = parseSignature(bytes);
  if (signature === undefined) throw refusal('signature', `${SIGNATURE_FILE} of ${subject} is malformed`, SIGN_AGAIN);
  const { key, publisher, expires } = signature;
  const signer = { key, name: authors.find((author) => author.key === key)?.name ?? `unknown author "${publisher}"` };
  const by = `${signer.name} (${key})`;
  if (!isAuthentic(signature))
    throw refusal('signature', `the signature of ${subject} was not made by ${by}`, SIGN_AGAIN);
  const altered = alteredFiles(signature, files);
  if (altered.length > 0)
    throw refusal('integrity', `${altered.join(', ')} of ${subject} changed after ${by} signed it`, SIGN_AGAIN);
  if (now !== null && expires !== null && Date.parse(expires) < now)
    throw refusal('expiry', `the signature of ${subject} by ${by} expired at ${expires}`, SIGN_AGAIN);
  const release = { digest, manifest, signer };
  checkAuthor(release, authors);
  return release;
}

export function checkAuthor({ manifest: { name, version, tier }, signer }: Release, authors: readonly Author[]): void {
  if (signer === null) return;
  const status = authors.find(({ key }) => key === signer.key)?.status;
  const signed = `${name} ${version} is signed by ${signer.name} (${signer.key})`;
  if (status === 'revoked')
    throw refusal('revocation', `${signed}, whose key is revoked`, 'Get a copy that is signed with another key.');
  if (tier === 3 || status === 'pinned' || (status === 'known' && tier === 2)) return;
  const next = inTerminal(`If you trust this author, run \`robonet plugin trust NAME ${signer.key}\`.`);
  throw refusal('author', `${signed}, who is not a ${tier === 1 ? 'trusted' : 'known'} author in this mesh`, next);
}

/**
 * Returns whether a release needs an approved grant: it has tier 1 or any permission. Without permissions, tiers 2 and
 * 3 can do less than a task, which any member that may start work can run.
 */
export function needsGrant({ manifest }: Release): boolean {
  return manifest.tier === 1 || listPermissions(manifest).length > 0;
}

/**
 * Returns whether a grant covers the release on a node. A grant also covers the same author's later versions, as long
 * as they request no more rights.
 */
export function isGranted({ manifest, signer }: Release, grants: readonly Grant[], node: string): boolean {
  return grants.some(
    (grant) =>
      grant.key === signer?.key &&
      grant.tier <= manifest.tier &&
      grant.nodes.includes(node) &&
      compareVersions(grant.version, manifest.version) <= 0 &&
      listPermissions(manifest).every((permission) => grant.permissions.includes(permission)),
  );
}

export function checkGrant(release: Release, grants: readonly Grant[], node: string): void {
  if (!needsGrant(release) || isGranted(release, grants, node)) return;
  const { name, version } = release.manifest;
  throw refusal(
    'grant',
    `the tier and permissions of ${name} ${version} are not approved for this node`,
    'Install it again to request approval.',
  );
}
