/**
 * Release offers between nodes, and the choice of which to download. The signature covers the digest and the time; version, build and size are unverified until
 * the release arrives. Pure.
 */
import { compareVersions, validate } from 'compare-versions';
import * as z from 'zod';
import { aid, type JsonOf, name } from '#agent/platform/documents/shared.ts';
import { fromHex } from '#core/bytes/bytes.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault } from '#core/errors/fault.ts';
import { readSignature, type ReleaseKey, signatureFault } from '#core/node/minisign.ts';
import { RELEASE_BYTES_MAX, SIGNATURE_BYTES_MAX } from '../public/limits.ts';
import type { Release } from './release.ts';

export const offerSchema = z.strictObject({
  version: z.string().max(64),
  build: z.string().max(64),
  arch: z.string().max(16),
  /** The size of the signed file, which may be compressed. */
  bytes: z.int().min(1).max(RELEASE_BYTES_MAX),
  /** The signed digest, in hexadecimal. */
  digest: z.string().regex(/^[0-9a-f]{128}$/),
  /** The whole text of the release's `.minisig` file. */
  signature: z.string().max(SIGNATURE_BYTES_MAX),
});

export type Offer = z.infer<typeof offerSchema>;

/** An offer and the node that makes it. */
export const offerBySchema = z.strictObject({ node: z.strictObject({ aid, name }), offer: offerSchema });

export type OfferBy = JsonOf<typeof offerBySchema>;

/** A release and when it was signed (see {@link signedAt}). */
export type Dated = Release & { readonly signedAt: number };

/** A release worth downloading, and the nodes that hold it. */
export interface Candidate {
  readonly offer: Offer;
  readonly holders: readonly OfferBy['node'][];
}

/**
 * The offers that are signed by one of these keys and not older than the running release, the newest first. If one turns out to be false, the next is tried.
 */
export function worthFetching(
  inUse: Dated,
  offers: readonly OfferBy[],
  keys: readonly ReleaseKey[],
): readonly Candidate[] {
  const candidates: (Candidate & { readonly holders: OfferBy['node'][] })[] = [];
  for (const { node, offer } of offers) {
    if (offer.build === inUse.build || !isSigned(offer, keys) || compareReleases(dated(offer), inUse) < 0) continue;
    const same = candidates.find(({ offer: other }) =>
      (['digest', 'bytes', 'build', 'version'] as const).every((field) => other[field] === offer[field]),
    );
    if (same === undefined) candidates.push({ offer, holders: [node] });
    else same.holders.push(node);
  }
  return candidates.toSorted(
    (a, b) => compareReleases(dated(b.offer), dated(a.offer)) || (a.offer.digest < b.offer.digest ? -1 : 1),
  );
}

/** Whether a trusted key signed this digest. */
function isSigned({ signature: text, digest }: Offer, keys: readonly ReleaseKey[]): boolean {
  const signature = readSignature(text);
  return (
    typeof signature !== 'string' && signatureFault(keys, signature, fromHex(digest) ?? new Uint8Array(0)) === undefined
  );
}

function dated(offer: Offer): Dated {
  return { ...offer, signedAt: signedAt(offer.signature) };
}

/** The signing time in Unix seconds, from minisign's default trusted comment; 0 for a custom comment. */
export function signedAt(signatureText: string): number {
  const signature = readSignature(signatureText);
  return typeof signature === 'string' ? 0 : Number(/\btimestamp:(\d{1,12})\b/.exec(signature.comment)?.[1] ?? 0);
}

/**
 * Throws if the release is older than the release in use. An old signed release could bring back a fixed vulnerability,
 * so a downgrade needs explicit consent on the machine.
 */
export function refuseOlder(release: Dated, inUse: Dated): void {
  if (release.build === inUse.build || compareReleases(release, inUse) >= 0) return;
  const how =
    release.version === inUse.version
      ? release.signedAt === 0
        ? 'its signature has no date'
        : 'it was signed earlier'
      : 'its version is lower';
  throw new Fault(
    ERROR_CODE.releaseOlderThanInstalled,
    `release ${release.version} (${release.build}) is older than ${inUse.version} (${inUse.build}), which is in use: ${how}`,
  );
}

/** Orders by version, then by the time of signing. Positive if `a` is newer. */
export function compareReleases(
  a: Pick<Dated, 'version' | 'signedAt'>,
  b: Pick<Dated, 'version' | 'signedAt'>,
): number {
  // A node may report any text as its version.
  const known = (version: string): string => (validate(version) ? version : '0');
  return compareVersions(known(a.version), known(b.version)) || a.signedAt - b.signedAt;
}
